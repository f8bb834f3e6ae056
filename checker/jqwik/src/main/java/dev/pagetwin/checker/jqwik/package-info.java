/**
 * jqwik properties for a design. Start at {@link dev.pagetwin.checker.jqwik.LockstepChains}.
 *
 * <p>In all of pagetwin's modules, the supported types carry {@link org.apiguardian.api.API}. Any other public type
 * is internal, and can change in any release.
 */
package dev.pagetwin.checker.jqwik;
