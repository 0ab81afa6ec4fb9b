/* Asserts a condition under a name, which spin prints if it is violated. Declare the name as a hidden byte. */
#define CHECK(name, condition) name = (condition); assert(name)
