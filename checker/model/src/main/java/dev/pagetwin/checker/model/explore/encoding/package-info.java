/**
 * Encodes states of the specification as bit strings for the exhaustive search, and decodes them.
 * {@link dev.pagetwin.checker.model.explore.encoding.Canonicalizer} renumbers an encoded state for symmetry reduction.
 */
package dev.pagetwin.checker.model.explore.encoding;
