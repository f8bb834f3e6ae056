/**
 * The system-call-level specification: the VMAs of each process, and the data and tags that it may read after each
 * call. It judges what a program observes on a real kernel.
 *
 * <p>It knows nothing of page frames, folios or swap slots, so it allows every kernel policy. Where Linux leaves a
 * choice, as after {@code MADV_FREE}, a page has several possible values until a read decides between them.
 *
 * <p>The <em>executor</em> is the program that makes the calls on a real kernel. A call is <em>defined</em> if its rule
 * says what it does in the current state. An <em>unchecked</em> program may also make undefined calls. Start with
 * {@link dev.pagetwin.checker.litmus.syscall.CallType}, then read
 * {@link dev.pagetwin.checker.litmus.syscall.SyscallOracle}.
 */
package dev.pagetwin.checker.litmus.syscall;
