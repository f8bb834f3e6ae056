/** Memory as a program sees it: the interface of a memory manager, and its specification. */
package dev.pagetwin.spec.memory;
