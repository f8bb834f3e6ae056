/**
 * Chapter 3: swap-out, the swap cache, swap faults, swapoff and {@code MADV_FREE}. Begin with {@code Reclaim} and
 * {@code SwapIn}.
 */
package dev.pagetwin.impl.path.swap;
