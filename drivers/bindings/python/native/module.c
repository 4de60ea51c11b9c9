/* The module itself. Its types are global, so only the main interpreter can use it. */
#include "native.h"

static PyObject* schema_layout(PyObject* Py_UNUSED(module), PyObject* path) {
    PyObject* encoded = NULL;
    if (!PyUnicode_FSConverter(path, &encoded)) {
        return NULL;
    }
    const char* json = NULL;
    const fulmar_status status = fulmar_schema_layout(PyBytes_AsString(encoded), &json);
    Py_DECREF(encoded);
    return status == FULMAR_OK ? PyUnicode_DecodeUTF8(json, (Py_ssize_t)strlen(json), "replace")
                               : raise_status(status);
}

static PyMethodDef module_functions[] = {{"schema_layout", schema_layout, METH_O, NULL}, {0}};

static PyModuleDef module_definition = {
    PyModuleDef_HEAD_INIT, .m_name = "fulmar._native", .m_size = -1, .m_methods = module_functions};

static bool add_type(PyObject* module, PyType_Spec* spec, PyTypeObject** type) {
    *type = (PyTypeObject*)PyType_FromSpec(spec);
    return *type != NULL && PyModule_AddType(module, *type) == 0;
}

/* NOLINTNEXTLINE(readability-identifier-naming): the interpreter looks for this name. */
PyMODINIT_FUNC PyInit__native(void) {
    PyObject* module = PyModule_Create(&module_definition);
    if (module == NULL || (errors_module = PyImport_ImportModule("fulmar._errors")) == NULL ||
        !add_type(module, &message_spec, &message_type) || !add_type(module, &turn_spec, &turn_type) ||
        PyModule_AddStringConstant(module, "VERSION", fulmar_version()) < 0 ||
        PyModule_AddFunctions(module, application_functions) < 0 ||
        PyModule_AddFunctions(module, bench_functions) < 0 ||
        PyModule_AddFunctions(module, connection_functions) < 0 ||
        PyModule_AddFunctions(module, hash_functions) < 0 ||
        PyModule_AddFunctions(module, replica_functions) < 0) {
        Py_CLEAR(module);
    }
    return module;
}
