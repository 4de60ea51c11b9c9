/* One run of the bench. It keeps the interpreter's lock, which the callbacks share with other threads. */
#include "native.h"

typedef struct {
    Run run;
    PyObject* order; /* a list for the messages, or None */
} Bench;

static fulmar_status record_order(void* context, const fulmar_message* message) {
    Bench* bench = context;
    PyObject* copy = new_message(message);
    if (copy != NULL && PyList_Append(bench->order, copy) < 0) {
        Py_CLEAR(copy);
    }
    return end_callback(&bench->run, copy);
}

/* Points into a tuple of bytes. The caller calls PyMem_Free(). */
static fulmar_bytes* to_inputs(PyObject* tuple, size_t count) {
    fulmar_bytes* inputs = PyMem_Calloc(count, sizeof *inputs);
    if (inputs == NULL) {
        PyErr_NoMemory();
        return NULL;
    }
    for (size_t i = 0; i < count; ++i) {
        char* data = NULL;
        Py_ssize_t length = 0;
        if (PyBytes_AsStringAndSize(PyTuple_GetItem(tuple, (Py_ssize_t)i), &data, &length) < 0) {
            PyMem_Free(inputs);
            return NULL;
        }
        inputs[i] = (fulmar_bytes){data, (size_t)length};
    }
    return inputs;
}

static PyObject* run_bench(PyObject* Py_UNUSED(module), PyObject* args) {
    Bench bench = {.run = {.keeps_lock = true}};
    PyObject *first = NULL, *second = NULL, *tuple = NULL, *replica_count = NULL;
    unsigned long long seed = 0;
    int stays_upgraded = 0;
    uint64_t replicas = 0;
    Factory factory, upgrade;
    if (!PyArg_ParseTuple(args, "OOO!KOpO", &first, &second, &PyTuple_Type, &tuple, &seed, &replica_count,
            &stays_upgraded, &bench.order) ||
        !to_unsigned(replica_count, "replicas", UINT32_MAX, &replicas) ||
        !to_factory(first, &bench.run, &factory) ||
        (second != Py_None && !to_factory(second, &bench.run, &upgrade))) {
        return NULL;
    }
    const size_t count = (size_t)PyTuple_Size(tuple);
    fulmar_bytes* inputs = to_inputs(tuple, count);
    if (inputs == NULL) {
        return NULL;
    }
    const fulmar_bench plan = {.size = sizeof plan,
        .factory = &factory.factory,
        .inputs = inputs,
        .input_count = count,
        .seed = seed,
        .upgrade = second != Py_None ? &upgrade.factory : NULL,
        .stays_upgraded = (uint32_t)stays_upgraded,
        .replicas = (uint32_t)replicas,
        .watch = bench.order != Py_None ? record_order : NULL,
        .context = &bench};
    const fulmar_bench_outcome* outcome = NULL;
    const fulmar_status status = fulmar_bench_run(&plan, &outcome);
    PyMem_Free(inputs);
    if (raise_interruption(&bench.run)) {
        return NULL;
    }
    if (status != FULMAR_OK) {
        return raise_status(status);
    }
    typedef unsigned long long K;
    return Py_BuildValue("y(KK)(KKKK)", outcome->difference, (K)outcome->order_digest,
        (K)outcome->state_digest, (K)outcome->outputs, (K)outcome->crashes, (K)outcome->snapshots,
        (K)outcome->switches);
}

PyMethodDef bench_functions[] = {{"run_bench", run_bench, METH_VARARGS, NULL}, {0}};
