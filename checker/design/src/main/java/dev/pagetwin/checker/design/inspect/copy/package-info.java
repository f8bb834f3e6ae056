/** Saves and loads the fields of a user's design for an exhaustive search. Start reading at {@code FieldCopier}. */
package dev.pagetwin.checker.design.inspect.copy;
