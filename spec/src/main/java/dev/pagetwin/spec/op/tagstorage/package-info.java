/** Chapter 8: the faults that reserve dynamic tag storage. */
package dev.pagetwin.spec.op.tagstorage;
