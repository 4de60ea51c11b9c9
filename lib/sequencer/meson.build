foreach part : ['order', 'application', 'bench', 'client', 'leader']
    subdir(part)
endforeach
