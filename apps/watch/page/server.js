// The address that `fulmar dev` prints has the token, which then leaves the address bar.
if (location.search.startsWith('?token=')) {
    sessionStorage.setItem('token', location.search.slice('?token='.length));
    window.history.replaceState(null, '', location.pathname + location.hash);
}

// Asks the process that serves the page. It returns `answer`, or `error` with a sentence.
async function ask(route, reviver) {
    const token = sessionStorage.getItem('token');
    try {
        const response = await fetch(`api/${route}`,
            {headers: token ? {Authorization: `Bearer ${token}`} : {}, signal: AbortSignal.timeout(10e3)});
        at('login').hidden = response.status !== 401;
        if (response.status === 401) {
            return {error: token ? 'The token is wrong' : 'This page needs a token'};
        }
        const text = await response.text();
        return response.ok ? {answer: JSON.parse(text, reviver)} : {error: text.trim() || `The answer has status ${response.status}`};
    } catch {
        return {error: 'The process that serves this page does not answer'};
    }
}

at('login').onsubmit = event => {
    event.preventDefault();
    sessionStorage.setItem('token', at('token').value);
};
