package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Looks up what the processes of the specification map before and after an {@link Action}. The steps of an action name
 * page frames and swap slots, but a system call needs addresses, so {@link Triggers} asks this class for them.
 */
record ActionMappings(Action action) {
    /** Returns the ranges, in all processes, that map a page's folio before the action. */
    List<Range> rangesMappingFolioOf(Pfn page) {
        List<Pfn> folio = action.before().pagesOf(page);
        return rangesWhere((mm, va) ->
                action.before().mm(mm).ptes().get(va) instanceof Pte.Present pte && folio.contains(pte.page()));
    }

    /** Returns the range that maps the folio at an address, or only that page if nothing is mapped. */
    Range rangeOfFolioAt(MmId mm, Va va) {
        Range singlePage = new Range(mm.index(), va.index(), 1);
        Pfn page = action.before().mm(mm).page(va);
        if (page == null) {
            return singlePage;
        }
        // The ranges of a process are in ascending order, so the first that ends after the address contains it.
        return rangesMappingFolioOf(page).stream()
                .filter(range -> range.mm() == singlePage.mm() && range.va() + range.len() > singlePage.va())
                .findFirst()
                .orElse(singlePage);
    }

    /** Returns, for all processes of the model, the stretches of addresses that pass a test. */
    List<Range> rangesWhere(BiPredicate<MmId, Va> test) {
        List<Range> ranges = new ArrayList<>();
        for (MmId mm : action.before().mms().keys()) {
            ranges.addAll(Script.ranges(mm.index(), action.before().bounds().vas(), va -> test.test(mm, Va.of(va))));
        }
        return ranges;
    }

    /** Whether the model maps a page at an address after the action. */
    boolean staysMapped(MmId mm, Va va) {
        return action.after().mm(mm).page(va) != null;
    }

    boolean isWritable(MmId mm, Va va) {
        return action.before().mm(mm).vmas().at(va).prot().writable();
    }

    /**
     * Whether the page at an address is in a swap slot before the action. The slot of an anonymous page is in its PTE,
     * and the slot of a file page is in the page cache.
     */
    boolean isSwappedTo(SlotId slot, MmId mm, Va va) {
        Machine machine = action.before();
        // An address with a file offset is in a file mapping.
        var vma = machine.mm(mm).vmas().get(va);
        Offset offset = vma == null ? null : vma.offset();
        if (offset == null) {
            return machine.mm(mm).ptes().get(va) instanceof Pte.Swap pte
                    && pte.slot().equals(slot);
        }
        return machine.file().entries().get(offset) instanceof FileEntry.Swapped entry
                && entry.slot().equals(slot);
    }
}
