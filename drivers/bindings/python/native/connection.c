/* Clients, and the gateways, cluster sessions and streams on them. */
#include "native.h"

static PyObject* handle_or_raise(fulmar_status status, void* handle) {
    return status == FULMAR_OK ? PyLong_FromVoidPtr(handle) : raise_status(status);
}

/* ---- a client */

static PyObject* client_open(PyObject* Py_UNUSED(module), PyObject* tuple) {
    const char** options = to_strings(tuple);
    if (options == NULL) {
        return NULL;
    }
    fulmar_client* client = NULL;
    PyThreadState* thread = PyEval_SaveThread();
    const fulmar_status status = fulmar_client_open(options, &client);
    PyEval_RestoreThread(thread);
    PyMem_Free(options);
    return handle_or_raise(status, client);
}

static PyObject* client_close(PyObject* Py_UNUSED(module), PyObject* handle) {
    fulmar_client* client = PyLong_AsVoidPtr(handle);
    PyThreadState* thread = PyEval_SaveThread();
    const fulmar_status status = fulmar_close(client);
    PyEval_RestoreThread(thread);
    return none_or_raise(status);
}

static PyObject* client_descriptor(PyObject* Py_UNUSED(module), PyObject* handle) {
    int descriptor = -1;
    const fulmar_status status = fulmar_client_descriptor(PyLong_AsVoidPtr(handle), &descriptor);
    return status == FULMAR_OK ? PyLong_FromLong(descriptor) : raise_status(status);
}

static PyObject* client_may_block(PyObject* Py_UNUSED(module), PyObject* handle) {
    int may_block = 0;
    const fulmar_status status = fulmar_client_may_block(PyLong_AsVoidPtr(handle), &may_block);
    return status == FULMAR_OK ? PyBool_FromLong(may_block) : raise_status(status);
}

/* ---- what its objects have in common */

/* Appends a batch to a list. No Python code runs meanwhile, so no other thread can poll or close its object.
 */
static PyObject* append_batch(PyObject* list, fulmar_status status, const fulmar_batch* batch) {
    if (status != FULMAR_OK) {
        Py_DECREF(list);
        return raise_status(status);
    }
    for (size_t i = 0; list != NULL && i < batch->count; ++i) {
        PyObject* message = new_message(batch->messages[i]);
        if (message == NULL || PyList_Append(list, message) < 0) {
            Py_CLEAR(list);
        }
        Py_XDECREF(message);
    }
    return list;
}

/* The list is made before the poll, because that may start a garbage collection. */
#define DEFINE_POLL(object)                                                                    \
    static PyObject* object##_poll(PyObject* Py_UNUSED(module), PyObject* handle) {            \
        PyObject* list = PyList_New(0);                                                        \
        if (list == NULL) {                                                                    \
            return NULL;                                                                       \
        }                                                                                      \
        const fulmar_batch* batch = NULL;                                                      \
        const fulmar_status status = fulmar_##object##_poll(PyLong_AsVoidPtr(handle), &batch); \
        return append_batch(list, status, batch);                                              \
    }

/* It keeps the interpreter's lock, or it could free a batch that another thread is copying. It does not wait,
 * because it was opened with linger=0s, and its client is closed later. */
#define DEFINE_CLOSE(object)                                                         \
    static PyObject* object##_close(PyObject* Py_UNUSED(module), PyObject* handle) { \
        return none_or_raise(fulmar_close(PyLong_AsVoidPtr(handle)));                \
    }

#define DEFINE_OPEN_WITH_OPTIONS(object, type)                                                             \
    static PyObject* object##_open(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) { \
        const char** options = has_arguments("open", count, 2) ? to_strings(args[1]) : NULL;               \
        if (options == NULL) {                                                                             \
            return NULL;                                                                                   \
        }                                                                                                  \
        fulmar_client* client = PyLong_AsVoidPtr(args[0]);                                                 \
        fulmar_##type* opened = NULL;                                                                      \
        PyThreadState* thread = PyEval_SaveThread();                                                       \
        const fulmar_status status = fulmar_##object##_open(client, options, &opened);                     \
        PyEval_RestoreThread(thread);                                                                      \
        PyMem_Free(options);                                                                               \
        return handle_or_raise(status, opened);                                                            \
    }

#define DEFINE_OPEN_WITH_CHANNEL(object)                                                          \
    static PyObject* object##_open(PyObject* Py_UNUSED(module), PyObject* args) {                 \
        PyObject* handle = NULL;                                                                  \
        const char* channel = NULL;                                                               \
        int stream_id = 0;                                                                        \
        if (!PyArg_ParseTuple(args, "Osi", &handle, &channel, &stream_id)) {                      \
            return NULL;                                                                          \
        }                                                                                         \
        fulmar_client* client = PyLong_AsVoidPtr(handle);                                         \
        fulmar_##object* opened = NULL;                                                           \
        PyThreadState* thread = PyEval_SaveThread();                                              \
        const fulmar_status status = fulmar_##object##_open(client, channel, stream_id, &opened); \
        PyEval_RestoreThread(thread);                                                             \
        return handle_or_raise(status, opened);                                                   \
    }

DEFINE_OPEN_WITH_OPTIONS(gateway, gateway)
DEFINE_OPEN_WITH_OPTIONS(cluster, cluster)
DEFINE_OPEN_WITH_OPTIONS(topic_writer, publication)
DEFINE_OPEN_WITH_OPTIONS(topic_reader, subscription)
DEFINE_OPEN_WITH_CHANNEL(publication)
DEFINE_OPEN_WITH_CHANNEL(subscription)
DEFINE_POLL(gateway)
DEFINE_POLL(cluster)
DEFINE_POLL(subscription)
DEFINE_CLOSE(gateway)
DEFINE_CLOSE(cluster)
DEFINE_CLOSE(subscription)

/* Polls the subscription of an entry (handle, queue, [size of the last batch], ...) if its queue is empty,
 * and moves the batch through the empty `list` to the queue. Returns 0 if the entry is idle, and -1 with an
 * exception. An error of the poll counts as news, and the next poll raises it. */
static int has_news(PyObject* entry, PyObject* list) {
    PyObject* queue = PyTuple_GetItem(entry, 1);
    const fulmar_batch* batch = NULL;
    if (PyObject_Size(queue) != 0 ||
        fulmar_subscription_poll(PyLong_AsVoidPtr(PyTuple_GetItem(entry, 0)), &batch) != FULMAR_OK) {
        return 1;
    }
    PyObject* size = PyLong_FromSize_t(batch->count);
    if (size == NULL || PyList_SetItem(PyTuple_GetItem(entry, 2), 0, size) < 0) {
        return -1;
    }
    if (batch->count == 0) {
        return 0;
    }
    list = append_batch(Py_NewRef(list), FULMAR_OK, batch);
    PyObject* done = list == NULL ? NULL : PyObject_CallMethod(queue, "extend", "(N)", list);
    Py_XDECREF(done);
    return done == NULL ? -1 : 1;
}

/* Takes a list of such entries and an index. Returns (index, entry) of the next one with news, or None. */
static PyObject* subscriptions_poll(PyObject* Py_UNUSED(module), PyObject* args) {
    PyObject* entries = NULL;
    Py_ssize_t first = 0;
    PyObject* list = PyArg_ParseTuple(args, "O!n", &PyList_Type, &entries, &first) ? PyList_New(0) : NULL;
    if (list == NULL) {
        return NULL;
    }
    for (Py_ssize_t i = 0, count = PyList_Size(entries); i < count; ++i) {
        const Py_ssize_t index = (first + i) % count;
        PyObject* entry = Py_NewRef(PyList_GetItem(entries, index));
        const int news = has_news(entry, list);
        PyObject* found = news > 0 ? Py_BuildValue("nO", index, entry) : NULL;
        Py_DECREF(entry);
        if (news != 0) {
            Py_DECREF(list);
            return found;
        }
    }
    Py_DECREF(list);
    return Py_NewRef(Py_None);
}

/* ---- sending */

static bool to_timeout(PyObject* seconds, int64_t* timeout_ns) {
    const double value = seconds == Py_None ? HUGE_VAL : PyFloat_AsDouble(seconds);
    if (value >= 0) {
        *timeout_ns = value < 1e9 ? (int64_t)(value * 1e9) : FULMAR_FOREVER;
        return true;
    }
    if (!PyErr_Occurred()) {
        PyErr_Format(PyExc_ValueError, "a timeout must be 0 or more seconds, or None, not %R", seconds);
    }
    return false;
}

typedef enum { kGatewayRequest, kGatewaySend, kClusterSend, kClusterRead } Submission;

/* Takes (handle, data, timeout, futures, future), and returns False under back pressure. It stores the future
 * under the message's number itself, so that neither a polling thread nor a KeyboardInterrupt comes between.
 */
static PyObject* submit(Submission kind, PyObject* const* args, Py_ssize_t count) {
    int64_t timeout_ns = 0;
    Py_buffer view;
    if (!has_arguments("submit", count, 5) || !to_timeout(args[2], &timeout_ns) ||
        !to_bytes(args[1], &view)) {
        return NULL;
    }
    void* handle = PyLong_AsVoidPtr(args[0]);
    const size_t length = (size_t)view.len;
    uint64_t number = 0;
    fulmar_status status = FULMAR_OK;
    switch (kind) {
        case kGatewayRequest:
            status = fulmar_gateway_request(handle, view.buf, length, timeout_ns, &number);
            break;
        case kGatewaySend: status = fulmar_gateway_send(handle, view.buf, length, timeout_ns, &number); break;
        case kClusterSend: status = fulmar_cluster_send(handle, view.buf, length, &number); break;
        case kClusterRead: status = fulmar_cluster_read(handle, view.buf, length, &number); break;
    }
    release_bytes(&view);
    if (status != FULMAR_OK) {
        return status == FULMAR_BACK_PRESSURED ? Py_NewRef(Py_False) : raise_status(status);
    }
    PyObject* key = PyLong_FromUnsignedLongLong(number);
    const bool is_stored = key != NULL && PyDict_SetItem(args[3], key, args[4]) == 0;
    Py_XDECREF(key);
    return is_stored ? Py_NewRef(Py_True) : NULL;
}

static PyObject* gateway_request(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    return submit(kGatewayRequest, args, count);
}

static PyObject* gateway_send(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    return submit(kGatewaySend, args, count);
}

static PyObject* cluster_send(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    return submit(kClusterSend, args, count);
}

static PyObject* cluster_read(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    return submit(kClusterRead, args, count);
}

/* Returns the position, or a text that says why the caller must wait. */
static PyObject* position_or_wait(fulmar_status status, uint64_t position) {
    if (status == FULMAR_BACK_PRESSURED || status == FULMAR_NOT_CONNECTED) {
        return PyUnicode_DecodeFSDefault(fulmar_last_error()->text);
    }
    return status == FULMAR_OK ? PyLong_FromUnsignedLongLong(position) : raise_status(status);
}

static PyObject* publication_offer(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    Py_buffer view;
    if (!has_arguments("offer", count, 3)) {
        return NULL;
    }
    const int64_t reserved_value = PyLong_AsLongLong(args[2]);
    if ((reserved_value == -1 && PyErr_Occurred()) || !to_bytes(args[1], &view)) {
        return NULL;
    }
    uint64_t position = 0;
    const fulmar_status status = fulmar_publication_offer_reserved(
        PyLong_AsVoidPtr(args[0]), view.buf, (size_t)view.len, reserved_value, &position);
    release_bytes(&view);
    return position_or_wait(status, position);
}

/* Takes (handle, tuple of messages, [number written]), and writes some of the others. It adds to that number,
 * and returns it or a text as an offer does. It raises only for the next message. */
static PyObject* publication_offer_many(PyObject* Py_UNUSED(module), PyObject* args) {
    enum { kAtOnce = 64 };
    PyObject* handle = NULL;
    PyObject* all = NULL;
    PyObject* written = NULL;
    if (!PyArg_ParseTuple(args, "OO!O!", &handle, &PyTuple_Type, &all, &PyList_Type, &written)) {
        return NULL;
    }
    const Py_ssize_t first = PyLong_AsSsize_t(PyList_GetItem(written, 0));
    Py_buffer views[kAtOnce];
    fulmar_bytes messages[kAtOnce];
    size_t count = 0;
    for (Py_ssize_t next = first; count < kAtOnce && next < PyTuple_Size(all); ++count, ++next) {
        PyObject* message = PyTuple_GetItem(all, next);
        if (message == NULL || !to_bytes(message, &views[count])) {
            if (count == 0) {
                return NULL;
            }
            PyErr_Clear();
            break;
        }
        messages[count] = (fulmar_bytes){views[count].buf, (size_t)views[count].len};
    }
    size_t taken = 0;
    const fulmar_status status =
        fulmar_publication_offer_many(PyLong_AsVoidPtr(handle), messages, count, &taken);
    while (count > 0) {
        release_bytes(&views[--count]);
    }
    PyObject* result = position_or_wait(taken > 0 ? FULMAR_OK : status, (size_t)first + taken);
    if (taken > 0 && result != NULL) {
        PyList_SetItem(written, 0, Py_NewRef(result));
    }
    return result;
}

static PyObject* topic_writer_flush(PyObject* Py_UNUSED(module), PyObject* handle) {
    uint64_t position = 0;
    const fulmar_status status = fulmar_topic_writer_flush(PyLong_AsVoidPtr(handle), &position);
    return position_or_wait(status, position);
}

static PyObject* topic_reader_cursor(PyObject* Py_UNUSED(module), PyObject* const* args, Py_ssize_t count) {
    uint64_t entries = 0;
    if (!has_arguments("cursor", count, 2) || !to_unsigned(args[1], "the count", SIZE_MAX, &entries)) {
        return NULL;
    }
    const char* cursor = NULL;
    const fulmar_status status = fulmar_topic_reader_cursor(PyLong_AsVoidPtr(args[0]), entries, &cursor);
    return status == FULMAR_OK ? PyUnicode_FromString(cursor) : raise_status(status);
}

static PyObject* gateway_state(PyObject* Py_UNUSED(module), PyObject* handle) {
    const fulmar_gateway_state* state = NULL;
    const fulmar_status status = fulmar_gateway_get_state(PyLong_AsVoidPtr(handle), &state);
    if (status != FULMAR_OK) {
        return raise_status(status);
    }
    return Py_BuildValue("inKKKNNy", (int)state->id, (Py_ssize_t)state->max_length,
        (unsigned long long)state->index, (unsigned long long)state->previous,
        (unsigned long long)state->survived, PyBool_FromLong(state->is_history_changed),
        from_bookmark(&state->bookmark), state->name);
}

PyMethodDef connection_functions[] = {
    {"client_open", client_open, METH_O, NULL},
    {"client_close", client_close, METH_O, NULL},
    {"client_descriptor", client_descriptor, METH_O, NULL},
    {"client_may_block", client_may_block, METH_O, NULL},
    {"gateway_open", FAST(gateway_open), NULL},
    {"gateway_close", gateway_close, METH_O, NULL},
    {"gateway_request", FAST(gateway_request), NULL},
    {"gateway_send", FAST(gateway_send), NULL},
    {"gateway_poll", gateway_poll, METH_O, NULL},
    {"gateway_state", gateway_state, METH_O, NULL},
    {"cluster_open", FAST(cluster_open), NULL},
    {"cluster_close", cluster_close, METH_O, NULL},
    {"cluster_send", FAST(cluster_send), NULL},
    {"cluster_read", FAST(cluster_read), NULL},
    {"cluster_poll", cluster_poll, METH_O, NULL},
    {"publication_open", publication_open, METH_VARARGS, NULL},
    {"publication_close", client_close, METH_O, NULL}, /* It may wait, and frees no batch. */
    {"publication_offer", FAST(publication_offer), NULL},
    {"publication_offer_many", publication_offer_many, METH_VARARGS, NULL},
    {"subscription_open", subscription_open, METH_VARARGS, NULL},
    {"subscription_close", subscription_close, METH_O, NULL},
    {"subscription_poll", subscription_poll, METH_O, NULL},
    {"subscriptions_poll", subscriptions_poll, METH_VARARGS, NULL},
    {"topic_writer_open", FAST(topic_writer_open), NULL},
    {"topic_writer_flush", topic_writer_flush, METH_O, NULL},
    {"topic_reader_open", FAST(topic_reader_open), NULL},
    {"topic_reader_cursor", FAST(topic_reader_cursor), NULL},
    {0},
};
