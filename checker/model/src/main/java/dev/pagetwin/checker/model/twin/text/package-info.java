/** Formats the values of the specification as text. */
package dev.pagetwin.checker.model.twin.text;
