/** Finds the lines of a user's design that never ran, with JaCoCo. */
package dev.pagetwin.checker.design.lines;
