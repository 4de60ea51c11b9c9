/* fulmar.Message, a copy of a fulmar_message. */
#include "native.h"

/* It needs Python.h first. */
#include <string.h>
#include <structmember.h>

typedef struct {
    PyObject base;
    PyObject* data;
    uint64_t index, cause, sequence, number;
    int64_t time_ns, reserved_value;
    int32_t source;
    uint16_t to;
    uint8_t kind;
    bool has_bookmark;
    fulmar_bookmark bookmark;
} Message;

PyTypeObject* message_type;

PyObject* new_message(const fulmar_message* message) {
    Message* self = PyObject_New(Message, message_type);
    if (self == NULL) {
        return NULL;
    }
    memset((char*)self + offsetof(Message, index), 0, sizeof *self - offsetof(Message, index));
    self->index = message->index;
    self->cause = message->cause;
    self->sequence = message->sequence;
    self->number = message->number;
    self->time_ns = message->time_ns;
    self->reserved_value = message->reserved_value;
    self->source = message->source;
    self->to = message->to;
    self->kind = message->kind;
    self->has_bookmark = message->bookmark != NULL;
    if (self->has_bookmark) {
        self->bookmark = *message->bookmark;
    }
    self->data = PyBytes_FromStringAndSize((const char*)message->data, (Py_ssize_t)message->length);
    if (self->data == NULL) {
        Py_CLEAR(self);
    }
    return (PyObject*)self;
}

static PyObject* message_new(PyTypeObject* Py_UNUSED(type), PyObject* arguments, PyObject* keywords) {
    static char* names[] = {"data", "index", "time_ns", "cause", "sequence", "source", "to", NULL};
    fulmar_message fields = {0};
    Py_buffer data;
    unsigned long long index = 0, cause = 0, sequence = 0;
    long long time_ns = 0;
    if (!PyArg_ParseTupleAndKeywords(arguments, keywords, "y*|$KLKKiH:Message", names, &data, &index,
            &time_ns, &cause, &sequence, &fields.source, &fields.to)) {
        return NULL;
    }
    fields.data = data.buf;
    fields.length = (size_t)data.len;
    fields.index = index;
    fields.time_ns = time_ns;
    fields.cause = cause;
    fields.sequence = sequence;
    PyObject* message = new_message(&fields);
    PyBuffer_Release(&data);
    return message;
}

/* A pickle has the fields after `data` as bytes. */
#define FIELDS_SIZE (sizeof(Message) - offsetof(Message, index))

static PyObject* message_reduce(Message* self, PyObject* Py_UNUSED(nothing)) {
    return Py_BuildValue(
        "O(O)N", message_type, self->data, PyBytes_FromStringAndSize((const char*)&self->index, FIELDS_SIZE));
}

static PyObject* message_setstate(Message* self, PyObject* state) {
    if (!PyBytes_Check(state) || PyBytes_Size(state) != FIELDS_SIZE) {
        return PyErr_Format(
            PyExc_ValueError, "this Message was pickled by another release: keep its data instead");
    }
    memcpy((char*)self + offsetof(Message, index), PyBytes_AsString(state), FIELDS_SIZE);
    return Py_NewRef(Py_None);
}

static PyMethodDef message_methods[] = {
    {"__reduce__", (PyCFunction)(void (*)(void))message_reduce, METH_NOARGS, NULL},
    {"__setstate__", (PyCFunction)(void (*)(void))message_setstate, METH_O, NULL},
    {0},
};

static void message_dealloc(Message* self) {
    Py_XDECREF(self->data);
    PyObject_Free(self);
    Py_DECREF(message_type);
}

static PyObject* message_repr(Message* self) {
    return PyUnicode_FromFormat("<fulmar.Message index=%llu source=%d to=%d cause=%llu data=%.200R>",
        (unsigned long long)self->index, (int)self->source, (int)self->to, (unsigned long long)self->cause,
        self->data);
}

static PyObject* message_bookmark(Message* self, void* Py_UNUSED(closure)) {
    return self->has_bookmark ? from_bookmark(&self->bookmark) : Py_NewRef(Py_None);
}

static PyObject* message_is_own(Message* self, void* Py_UNUSED(closure)) {
    return PyBool_FromLong(self->kind == FULMAR_OWN || self->kind == FULMAR_SEQUENCED);
}

static PyMemberDef message_members[] = {
    {"data", T_OBJECT_EX, offsetof(Message, data), READONLY, "The message's bytes."},
    {"index", T_ULONGLONG, offsetof(Message, index), READONLY,
        "1, 2, 3 ... in a sequencer's order. Of a stream or a cluster, it is the position."},
    {"time_ns", T_LONGLONG, offsetof(Message, time_ns), READONLY,
        "The order's time, in nanoseconds since 1970."},
    {"cause", T_ULONGLONG, offsetof(Message, cause), READONLY,
        "The index of the message that this one answers, or 0."},
    {"sequence", T_ULONGLONG, offsetof(Message, sequence), READONLY,
        "The writer's own number for the message."},
    {"source", T_INT, offsetof(Message, source), READONLY,
        "The writer's id. Of a stream, it is the session's id."},
    {"reserved_value", T_LONGLONG, offsetof(Message, reserved_value), READONLY,
        "Of a stream, what its publisher has offered with it. Of a raw channel, the sender's address."},
    {"to", T_USHORT, offsetof(Message, to), READONLY, "The recipient's id, or 0 for everybody."},
    {"_has_bookmark", T_BOOL, offsetof(Message, has_bookmark), 0, NULL},
    {"_number", T_ULONGLONG, offsetof(Message, number), READONLY, NULL},
    {"_kind", T_UBYTE, offsetof(Message, kind), READONLY, NULL},
    {0},
};

static PyGetSetDef message_properties[] = {
    {"bookmark", (getter)message_bookmark, NULL,
        "A gateway's place after this message, as a text for Gateway(bookmark=...). It is None "
        "elsewhere, and for an answer that has overtaken messages which receive() has not returned yet.",
        NULL},
    {"is_own", (getter)message_is_own, NULL,
        "True if this gateway has written it, or an earlier one of its name.", NULL},
    {0},
};

static PyType_Slot message_slots[] = {
    {Py_tp_doc,
        "A message that has arrived. It is a copy, which may be kept. A test may make one: Message(b'data', index=1)."},
    {Py_tp_new, message_new},
    {Py_tp_methods, message_methods},
    {Py_tp_dealloc, message_dealloc},
    {Py_tp_repr, message_repr},
    {Py_tp_members, message_members},
    {Py_tp_getset, message_properties},
    {0},
};

PyType_Spec message_spec = {.name = "fulmar.Message",
    .basicsize = sizeof(Message),
    .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_IMMUTABLETYPE,
    .slots = message_slots};
