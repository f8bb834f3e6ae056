/**
 * Steps that the checker builds from operations: whole calls on many pages, and a step during which another CPU uses a
 * PTE or a lock.
 */
package dev.pagetwin.spec.op.compound;
