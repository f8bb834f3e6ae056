/** Reads the state and the hardware events of an implementation, and maps them to the specification's types. */
package dev.pagetwin.checker.model.twin.state;
