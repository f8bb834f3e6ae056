/** The lists that the checker needs: all operations with their arguments, and those that finish work or free memory. */
package dev.pagetwin.spec.op.catalog;
