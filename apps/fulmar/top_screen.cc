// Makes the text that `fulmar top` shows.
