/** A kernel under QEMU, with the executor as its first process. Runs programs and returns what happened, unjudged. */
package dev.pagetwin.checker.linux.guest.vm;
