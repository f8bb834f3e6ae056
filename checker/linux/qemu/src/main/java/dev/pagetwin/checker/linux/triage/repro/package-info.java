/** Short C reproducers: ordinary programs that are confirmed on both kernels before they are written. */
package dev.pagetwin.checker.linux.triage.repro;
