/* fulmar.Turn. Each callback gets a new one, so one that was kept cannot act in a later callback. */
#include "native.h"

typedef struct {
    PyObject base;
    fulmar_turn* turn; /* NULL after the callback */
} Turn;

PyTypeObject* turn_type;

PyObject* new_turn(fulmar_turn* turn) {
    Turn* self = PyObject_New(Turn, turn_type);
    if (self != NULL) {
        self->turn = turn;
    }
    return (PyObject*)self;
}

void end_turn(PyObject* turn) {
    ((Turn*)turn)->turn = NULL;
    Py_DECREF(turn);
}

static void turn_dealloc(Turn* self) {
    PyObject_Free(self);
    Py_DECREF(turn_type);
}

static PyObject* turn_result(const Turn* self, fulmar_status status) {
    if (self->turn == NULL) {
        PyErr_SetString(PyExc_ValueError,
            "this turn is over, because its callback has returned: use the turn of the current callback");
        return NULL;
    }
    return none_or_raise(status);
}

static PyObject* turn_write(
    Turn* self, PyObject* data, fulmar_status (*write)(fulmar_turn*, const void*, size_t)) {
    Py_buffer view;
    if (!to_bytes(data, &view)) {
        return NULL;
    }
    const fulmar_status status = write(self->turn, view.buf, (size_t)view.len);
    release_bytes(&view);
    return turn_result(self, status);
}

static PyObject* turn_reply(PyObject* self, PyObject* data) {
    return turn_write((Turn*)self, data, fulmar_turn_reply);
}

static PyObject* turn_publish(PyObject* self, PyObject* data) {
    return turn_write((Turn*)self, data, fulmar_turn_publish);
}

static PyObject* turn_send(Turn* self, PyObject* const* args, Py_ssize_t count) {
    uint64_t to = 0;
    Py_buffer view;
    if (!has_arguments("send", count, 2) || !to_unsigned(args[0], "a source's id", UINT16_MAX, &to) ||
        !to_bytes(args[1], &view)) {
        return NULL;
    }
    const fulmar_status status = fulmar_turn_send(self->turn, (uint16_t)to, view.buf, (size_t)view.len);
    release_bytes(&view);
    return turn_result(self, status);
}

static PyObject* turn_schedule(Turn* self, PyObject* const* args, Py_ssize_t count) {
    uint64_t timer = 0;
    if (!has_arguments("schedule", count, 2) || !to_unsigned(args[0], "a timer", UINT64_MAX, &timer)) {
        return NULL;
    }
    const long long at_ns = PyLong_AsLongLong(args[1]);
    if (at_ns == -1 && PyErr_Occurred()) {
        return NULL;
    }
    return turn_result(self, fulmar_turn_schedule(self->turn, timer, at_ns));
}

static PyObject* turn_cancel(PyObject* object, PyObject* number) {
    const Turn* self = (Turn*)object;
    uint64_t timer = 0;
    if (!to_unsigned(number, "a timer", UINT64_MAX, &timer)) {
        return NULL;
    }
    return turn_result(self, fulmar_turn_cancel(self->turn, timer));
}

static PyObject* turn_time_ns(Turn* self, void* Py_UNUSED(closure)) {
    int64_t time_ns = 0;
    const fulmar_status status = fulmar_turn_get(self->turn, &time_ns, NULL, NULL);
    return status == FULMAR_OK ? PyLong_FromLongLong(time_ns) : turn_result(self, status);
}

static PyObject* turn_max_length(Turn* self, void* Py_UNUSED(closure)) {
    size_t max_length = 0;
    const fulmar_status status = fulmar_turn_get(self->turn, NULL, &max_length, NULL);
    return status == FULMAR_OK ? PyLong_FromSize_t(max_length) : turn_result(self, status);
}

static PyObject* turn_version(Turn* self, void* Py_UNUSED(closure)) {
    uint32_t version = 0;
    const fulmar_status status = fulmar_turn_get(self->turn, NULL, NULL, &version);
    return status == FULMAR_OK ? PyLong_FromUnsignedLong(version) : turn_result(self, status);
}

static PyMethodDef turn_methods[] = {
    {"reply", turn_reply, METH_O,
        "reply($self, data, /)\n--\n\nSends bytes to the writer of the event. It does nothing in on_timer()."},
    {"send", FAST(turn_send),
        "send($self, to, data, /)\n--\n\nSends bytes to the gateway or application with this id."},
    {"publish", turn_publish, METH_O, "publish($self, data, /)\n--\n\nSends bytes to everybody."},
    {"schedule", FAST(turn_schedule),
        "schedule($self, timer, at_ns, /)\n--\n\nCalls on_timer() with this number when the order's time reaches "
        "at_ns.\n\nScheduling a timer again moves its deadline."},
    {"cancel", turn_cancel, METH_O, "cancel($self, timer, /)\n--\n\nCancels a timer, if it is scheduled."},
    {0},
};

static PyGetSetDef turn_properties[] = {
    {"time_ns", (getter)turn_time_ns, NULL,
        "The event's time, in nanoseconds since 1970. It is the same on all replicas.", NULL},
    {"max_length", (getter)turn_max_length, NULL,
        "The longest message, in bytes. A longer one comes back to on_refused().", NULL},
    {"version", (getter)turn_version, NULL, "The version whose rules apply to this event.", NULL},
    {0},
};

static PyType_Slot turn_slots[] = {
    {Py_tp_doc,
        "What a callback can do. After the callback, or on another thread, each use raises an error."},
    {Py_tp_dealloc, turn_dealloc},
    {Py_tp_methods, turn_methods},
    {Py_tp_getset, turn_properties},
    {0},
};

PyType_Spec turn_spec = {.name = "fulmar.Turn",
    .basicsize = sizeof(Turn),
    .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION | Py_TPFLAGS_IMMUTABLETYPE,
    .slots = turn_slots};
