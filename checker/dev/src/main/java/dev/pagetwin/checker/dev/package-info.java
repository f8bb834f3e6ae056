/** The maintainers' tools of {@code pagetwin-dev}. */
package dev.pagetwin.checker.dev;
