/**
 * Seeded bugs: deliberate defects that the checker must detect. Most override one method of the reference
 * implementation.
 */
package dev.pagetwin.checker.model.bug;
