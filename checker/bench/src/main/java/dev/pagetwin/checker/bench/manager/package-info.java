/** The speed of the manager, beside Linux and beside zeroing and copying a page. */
package dev.pagetwin.checker.bench.manager;
