/**
 * Boots a kernel under QEMU, makes calls in it and reads its state. This is the first group of packages in its
 * module, and uses no other.
 */
package dev.pagetwin.checker.linux.guest;
