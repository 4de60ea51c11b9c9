// Asks the server once a second, and draws its answer.
let shown = null;
let failure = null;
let isPaused = false;
let hasAskedForPast = false;

function draw() {
    if (shown) {
        at('main').hidden = false;
        at('main').className = failure ? 'stale' : '';
        drawHeader();
        drawTabs();
    } else if (failure) {
        tell(failure, 'critical');
    }
}

async function look() {
    const {answer, error} = await ask('overview');
    setTimeout(look, 1000);
    const isNews = !shown || !isPaused || failure !== error;
    failure = error;
    if (answer) {
        remember(answer);
    }
    if (answer && !(shown && isPaused)) {
        shown = answer;
        openTab?.refresh?.();
    }
    if (isNews) {
        draw();
    }
    if (answer?.service && !hasAskedForPast) {
        hasAskedForPast = true;
        rememberPast((await ask('latency')).answer ?? []);
        draw();
    }
}

at('pause').onclick = () => {
    isPaused = !isPaused;
    at('pause').setAttribute('aria-pressed', isPaused);
    draw();
};
addEventListener('hashchange', draw);
addEventListener('resize', draw);
look();
