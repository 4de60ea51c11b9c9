/* The loop of a replica, and its signals. */
#include "native.h"

/* Python.h chooses what these declare. */
#include <signal.h>
#include <time.h>
#include <unistd.h>

/* Python's handlers run only between bytecodes, and would raise KeyboardInterrupt inside a callback. These
 * are set before the handlers are installed, and only on the main thread. */
static fulmar_replica* volatile signalled_replica;
static volatile pid_t signalled_process;
static volatile time_t stopped_at;
static struct sigaction earlier_interrupt, earlier_terminate;

static void restore_signals(void) {
    sigaction(SIGINT, &earlier_interrupt, NULL);
    sigaction(SIGTERM, &earlier_terminate, NULL);
}

static void stop_on_signal(int number) {
    const int saved_errno = errno;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (getpid() != signalled_process) { /* A forked child has no replica. */
        restore_signals();
        raise(number);
    } else if (stopped_at < 0) {
        stopped_at = now.tv_sec;
        fulmar_replica_stop(signalled_replica);
    } else if (number == SIGINT && now.tv_sec > stopped_at + 1) { /* A callback seems to hang. */
        PyErr_SetInterrupt();
    }
    errno = saved_errno;
}

static void take_signals(fulmar_replica* replica) {
    signalled_replica = replica;
    signalled_process = getpid();
    stopped_at = -1;
    const struct sigaction action = {.sa_handler = stop_on_signal};
    sigaction(SIGINT, &action, &earlier_interrupt);
    sigaction(SIGTERM, &action, &earlier_terminate);
}

/* The first callback of a poll takes the interpreter's lock, and the poll's end releases it. But the first
 * poll may be a whole replay, so there each callback releases it. */
static PyObject* run_replica(fulmar_replica* replica, Run* run, PyObject* must_stop) {
    int exit_status = 1;
    for (release_lock(run);; (void)fulmar_replica_wait(replica, FULMAR_FOREVER)) {
        const fulmar_status status = fulmar_replica_poll(replica, &exit_status);
        take_lock(run);
        run->keeps_lock = true;
        if (raise_interruption(run)) {
            return NULL;
        }
        if (status != FULMAR_OK) {
            return status == FULMAR_ENDED ? PyLong_FromLong(exit_status) : raise_status(status);
        }
        PyObject* stops = PyErr_CheckSignals() == 0 ? PyObject_CallNoArgs(must_stop) : NULL;
        if (stops == NULL) {
            return NULL;
        }
        if (stops == Py_True) {
            fulmar_replica_stop(replica);
        }
        Py_DECREF(stops);
        release_lock(run);
    }
}

static PyObject* follow(PyObject* Py_UNUSED(module), PyObject* args) {
    PyObject *description = NULL, *words = NULL, *must_stop = NULL;
    int takes_signals = 0;
    Run run = {0};
    Factory factory;
    const char** argv = NULL;
    if (!PyArg_ParseTuple(args, "OOOp", &description, &words, &must_stop, &takes_signals) ||
        !to_factory(description, &run, &factory) || (argv = to_strings(words)) == NULL) {
        return NULL;
    }
    fulmar_replica* replica = NULL;
    const fulmar_status status =
        fulmar_replica_open(&factory.factory, (int)PyTuple_Size(words), argv, &replica);
    if (status != FULMAR_OK) {
        PyMem_Free(argv);
        return raise_status(status);
    }
    if (takes_signals) {
        take_signals(replica);
    }
    PyObject* result = run_replica(replica, &run, must_stop);
    release_lock(&run);
    fulmar_replica_close(replica);
    take_lock(&run);
    if (takes_signals) {
        restore_signals();
    }
    Py_XDECREF(run.interruption);
    PyMem_Free(argv);
    return result;
}

static PyObject* is_snapshot_check(PyObject* Py_UNUSED(module), PyObject* Py_UNUSED(args)) {
    return PyBool_FromLong(fulmar_is_snapshot_check());
}

PyMethodDef replica_functions[] = {
    {"follow", follow, METH_VARARGS, NULL},
    {"is_snapshot_check", is_snapshot_check, METH_NOARGS,
        "is_snapshot_check()\n--\n\nTrue in the process that checks a snapshot.\n\nA replica runs its program again "
        "for that. Before follow(), that process must leave out what may not\nhappen twice, such as listening on a "
        "port."},
    {0},
};
