/** Rewrites a design's classes, so that they cannot hang or end the checker, or depend on luck. */
package dev.pagetwin.checker.design.guard;
