/** Chapter 6: large folios, PMD mappings, PTE batches, split and collapse. */
package dev.pagetwin.impl.path.large;
