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
 * Looks up the addresses that map a page or a swap slot around an {@link Action}, since {@link Triggers} needs
 * addresses.
 */
record ActionMappings(Action action) {
    List<Range> rangesMappingFolioOf(Pfn page) {
        List<Pfn> folio = action.before().pagesOf(page);
        return rangesWhere((mm, va) ->
                action.before().mm(mm).ptes().get(va) instanceof Pte.Present pte && folio.contains(pte.page()));
    }

    Range rangeOfFolioAt(MmId mm, Va va) {
        Range singlePage = new Range(mm.index(), va.index(), 1);
        Pfn page = action.before().mm(mm).page(va);
        if (page == null) {
            return singlePage;
        }
        // The ranges ascend, so the first that ends after the address contains it.
        return rangesMappingFolioOf(page).stream()
                .filter(range -> range.mm() == mm.index() && range.va() + range.len() > va.index())
                .findFirst()
                .orElse(singlePage);
    }

    List<Range> rangesWhere(BiPredicate<MmId, Va> test) {
        List<Range> ranges = new ArrayList<>();
        for (MmId mm : action.before().mms().keys()) {
            ranges.addAll(Script.ranges(mm.index(), action.before().bounds().vas(), va -> test.test(mm, Va.of(va))));
        }
        return ranges;
    }

    boolean isMappedAfterwards(MmId mm, Va va) {
        return action.after().mm(mm).page(va) != null;
    }

    boolean isWritable(MmId mm, Va va) {
        return action.before().mm(mm).vmas().at(va).prot().writable();
    }

    /** For an anonymous page the PTE records the slot, and for a file page the page cache does. */
    boolean isSwappedTo(SlotId slot, MmId mm, Va va) {
        Machine machine = action.before();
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
