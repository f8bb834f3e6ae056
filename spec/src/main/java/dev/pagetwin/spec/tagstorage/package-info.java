/**
 * The geometry of dynamic tag storage: which memory holds the tags of which pages, and the blocks that a page range
 * needs. {@code TagStorageInvariants} has the rule for their use.
 */
package dev.pagetwin.spec.tagstorage;
