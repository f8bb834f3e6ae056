package dev.pagetwin.spec.invariant;

/** The kernel's counters match what they count. */
final class CountInvariants {
    /** The count in {@code swap_map} must match the swap entries. */
    static final Invariant SWAP_COUNT_MATCHES_ENTRIES = Invariant.named("SwapCountMatchesEntries")
            .says("A slot's swap count is the number of its swap entries, including shmem's.")
            .checkedBy((m, accounting, checks) -> m.slots()
                    .forEach((id, slot) -> checks.expect(accounting.users().at(id) == m.users(id), id)));

    /** {@code _mapcount} must match the page tables. */
    static final Invariant MAPCOUNT_MATCHES_MAPPINGS = Invariant.named("MapcountMatchesMappings")
            .says("A page's map count is the number of PTEs that map it.")
            .risk("page frame {0} is reclaimed too early or never: its map count is wrong")
            .checkedBy((m, accounting, checks) -> m.pages()
                    .forEach((page, content) ->
                            checks.expect(accounting.mappings().at(page) == m.mappings(page), page)));

    /** {@code _refcount} must match the references actually held. */
    static final Invariant REFCOUNT_MATCHES_REFERENCES = Invariant.named("RefcountMatchesReferences")
            .says("A page's reference count is the number of its holders.")
            .risk("page frame {0} is freed while in use")
            .checkedBy((m, accounting, checks) -> m.pages()
                    .forEach((page, content) ->
                            checks.expect(accounting.references().at(page) == m.references(page), page)));

    private CountInvariants() {}
}
