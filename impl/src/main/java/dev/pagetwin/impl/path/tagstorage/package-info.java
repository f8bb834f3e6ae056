/** Chapter 8: the faults that reserve dynamic tag storage. */
package dev.pagetwin.impl.path.tagstorage;
