/** The table of system calls, and the features that a kernel needs for them. */
package dev.pagetwin.checker.linux.guest.calls;
