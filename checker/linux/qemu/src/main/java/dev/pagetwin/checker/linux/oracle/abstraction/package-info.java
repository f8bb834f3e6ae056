/** Translates what a guest has reported, such as frames and PTEs, into the terms in which it is checked. */
package dev.pagetwin.checker.linux.oracle.abstraction;
