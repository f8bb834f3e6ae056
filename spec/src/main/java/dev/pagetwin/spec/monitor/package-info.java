/**
 * Monitors: small automata that check the order of events within a step, as hardware and lockless readers see it.
 *
 * <p>The contpte rules are checked by:
 *
 * <ul>
 * <li>{@code ContpteBlockIsWhole}: all PTEs of a block have {@code PTE_CONT} or none has, so lockless readers
 *     terminate.
 * <li>{@code ContpteBlockIsAligned}: consecutive, aligned frames.
 * <li>{@code ContpteBlockIsUniform}: equal permissions and memory type.
 * <li>{@code ContpteBlockIsOneFolio}: one folio per block.
 * <li>{@code BreakBeforeMake}: no conflicting translations in a TLB.
 * <li>{@code NoStaleTranslation}: no stale translation, also after a partial change of a block.
 * <li>{@code BlockFlushedBeforeSet}: a block that was cleared gets other permissions only after its flush. This
 *     one only asks for review: see {@link dev.pagetwin.spec.monitor.Rationale}.
 * <li>{@code DirtyForHardware}: a writable, dirty PTE lets a device write.
 * <li>The comparison of specification and implementation through the PTE getter: folding, unfolding, batching and
 *     moving preserve permissions and access and dirty flags, and clearing affects only its range.
 * <li>The results of {@code smmu.store} and {@code smmu.touch}: a device access succeeds after its fault.
 * <li>{@code NoLostTags} and {@code NoStaleTags}: folding preserves tags.
 * <li>{@code set_ptes}: the range is empty beforehand.
 * </ul>
 *
 * <p>Not modelled: a lockless reader in the middle of a fold or unfold, because steps are atomic.
 */
package dev.pagetwin.spec.monitor;
