/**
 * Monitors: small automata that check the order of events within a step, as hardware and lockless readers see it. Begin
 * with {@link dev.pagetwin.spec.monitor.MmuRule} for TLBs, and with {@link dev.pagetwin.spec.monitor.ContpteRule} for
 * contpte.
 */
package dev.pagetwin.spec.monitor;
