/* fulmar.Message, a copy of a fulmar_message. */
#include "native.h"

/* It needs Python.h first. */
#include <structmember.h>

typedef struct {
    PyObject base;
    PyObject* data;
    uint64_t index, cause, sequence, number;
    int64_t time_ns;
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
    self->index = message->index;
    self->cause = message->cause;
    self->sequence = message->sequence;
    self->number = message->number;
    self->time_ns = message->time_ns;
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

static PyObject* message_is_earlier(Message* self, void* Py_UNUSED(closure)) {
    return PyBool_FromLong(self->kind == FULMAR_EARLIER);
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
    {"to", T_USHORT, offsetof(Message, to), READONLY, "The recipient's id, or 0 for everybody."},
    {"_number", T_ULONGLONG, offsetof(Message, number), READONLY, NULL},
    {"_kind", T_UBYTE, offsetof(Message, kind), READONLY, NULL},
    {0},
};

static PyGetSetDef message_properties[] = {
    {"bookmark", (getter)message_bookmark, NULL,
        "A gateway's place after this message, as a text for Gateway(bookmark=...). Elsewhere it is None.",
        NULL},
    {"is_earlier", (getter)message_is_earlier, NULL,
        "True if an earlier gateway of this name has written it, and this one reads the order again.", NULL},
    {0},
};

static PyType_Slot message_slots[] = {
    {Py_tp_doc, "A message that has arrived. It is a copy, which may be kept."},
    {Py_tp_dealloc, message_dealloc},
    {Py_tp_repr, message_repr},
    {Py_tp_members, message_members},
    {Py_tp_getset, message_properties},
    {0},
};

PyType_Spec message_spec = {.name = "fulmar.Message",
    .basicsize = sizeof(Message),
    .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION | Py_TPFLAGS_IMMUTABLETYPE,
    .slots = message_slots};
