/** Looks into the objects of a user's design: finds leaks and static state, and runs the user's properties. */
package dev.pagetwin.checker.design.inspect;
