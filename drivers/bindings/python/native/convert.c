/* Arguments and errors. */
#include "native.h"

PyObject* errors_module;

PyObject* raise_status(fulmar_status status) {
    const fulmar_error* last = fulmar_last_error();
    PyObject* error = PyObject_CallMethod(errors_module, "from_status", "iys", (int)status, last->text,
        status == FULMAR_ENDED ? last->reason_name : "NONE");
    if (error != NULL) {
        PyErr_SetObject((PyObject*)Py_TYPE(error), error);
        Py_DECREF(error);
    }
    return NULL;
}

PyObject* none_or_raise(fulmar_status status) {
    return status == FULMAR_OK ? Py_NewRef(Py_None) : raise_status(status);
}

bool has_arguments(const char* function, Py_ssize_t given, Py_ssize_t wanted) {
    if (given != wanted) {
        PyErr_Format(PyExc_TypeError, "%s() takes %zd arguments (%zd given)", function, wanted, given);
    }
    return given == wanted;
}

bool to_unsigned(PyObject* number, const char* what, uint64_t max, uint64_t* value) {
    PyObject* integer = PyNumber_Index(number);
    if (integer == NULL) {
        return false;
    }
    *value = PyLong_AsUnsignedLongLong(integer);
    Py_DECREF(integer);
    if (*value > max || (*value == UINT64_MAX && PyErr_Occurred())) {
        PyErr_Clear();
        PyErr_Format(
            PyExc_ValueError, "%s must be from 0 to %llu, not %R", what, (unsigned long long)max, number);
        return false;
    }
    return true;
}

bool to_bytes(PyObject* data, Py_buffer* view) {
    if (PyBytes_CheckExact(data)) {
        char* bytes = NULL;
        PyBytes_AsStringAndSize(data, &bytes, &view->len);
        view->buf = bytes;
        view->obj = NULL;
        return true;
    }
    if (PyUnicode_Check(data)) {
        PyErr_SetString(PyExc_TypeError, "a bytes-like object is required, not 'str': call its encode()");
        return false;
    }
    return PyObject_GetBuffer(data, view, PyBUF_SIMPLE) == 0;
}

void release_bytes(Py_buffer* view) {
    if (view->obj != NULL) {
        PyBuffer_Release(view);
    }
}

const char** to_strings(PyObject* tuple) {
    const Py_ssize_t count = PyTuple_Size(tuple);
    if (count < 0) {
        return NULL;
    }
    const char** strings = PyMem_Calloc((size_t)count + 1, sizeof *strings);
    if (strings == NULL) {
        PyErr_NoMemory();
        return NULL;
    }
    for (Py_ssize_t i = 0; i < count; ++i) {
        char* string = NULL;
        if (PyBytes_AsStringAndSize(PyTuple_GetItem(tuple, i), &string, NULL) < 0) {
            PyMem_Free(strings);
            return NULL;
        }
        strings[i] = string;
    }
    return strings;
}

PyObject* from_bookmark(const fulmar_bookmark* bookmark) {
    char text[FULMAR_BOOKMARK_TEXT_SIZE];
    const fulmar_status status = fulmar_bookmark_text(bookmark, text);
    return status == FULMAR_OK ? PyUnicode_FromString(text) : raise_status(status);
}
