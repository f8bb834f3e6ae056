/** The core specification, {@link dev.pagetwin.spec.core.TaggedSwap}. Read it first. */
package dev.pagetwin.spec.core;
