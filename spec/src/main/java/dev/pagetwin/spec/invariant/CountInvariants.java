package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import java.util.List;

/** The kernel's counters match what they count. */
final class CountInvariants {
    static final List<Invariant> ALL = List.of(
            Invariant.named("SwapCountMatchesEntries")
                    .says("A slot's swap count is the number of its swap entries, including shmem's.")
                    .with(Attribute.COUNTS_HOLDERS, Attribute.SHOWS_AS_LEAK)
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, accounting, checks) -> m.slots()
                            .forEach((id, _) -> checks.expect(accounting.users().at(id) == m.users(id), id))),
            Invariant.named("MapcountMatchesMappings")
                    .says("A page's map count is the number of PTEs that map it.")
                    .risk("page frame {0} is reclaimed too early or never: its map count is wrong")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> m.pages()
                            .forEach((page, _) ->
                                    checks.expect(accounting.mappings().at(page) == m.mappings(page), page))),
            Invariant.named("RefcountMatchesReferences")
                    .says("A page's reference count is the number of its holders.")
                    .risk("page frame {0} is freed while in use")
                    .with(Attribute.COUNTS_HOLDERS, Attribute.SHOWS_AS_LEAK)
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> m.pages()
                            .forEach((page, _) ->
                                    checks.expect(accounting.references().at(page) == m.references(page), page))));

    private CountInvariants() {}
}
