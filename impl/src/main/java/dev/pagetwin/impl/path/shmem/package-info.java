/** Chapter 7: shared memory, whose swap entries are in the page cache. */
package dev.pagetwin.impl.path.shmem;
