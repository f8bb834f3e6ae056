/** Shows what a kernel does during a program: its log, the functions that it enters, and its state in gdb. */
package dev.pagetwin.checker.linux.triage.debug;
