package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the calls that reach a {@link StartState}: an mmap, then the {@link BuildStep}s of each value in
 * {@code dimensions.txt}.
 */
final class StartStateBuilder {
    private static final Move STORE = Move.parse("store data=1 vary=by-page");

    private final Capabilities kernel;
    private final StartState start;

    private final Mapping mapping;

    private final @Nullable Value halvedValue;

    StartStateBuilder(Capabilities kernel, StartState start) {
        this.kernel = kernel;
        this.start = start;
        this.mapping = Mapping.of(kernel, start.values());
        this.halvedValue = start.halvedValue();
    }

    /** Returns null if one of the calls cannot be made. */
    @Nullable
    AddressSpace build() {
        AddressSpace space = AddressSpace.empty(kernel, mapping).then(mmaps());
        for (Value value : start.values()) {
            for (BuildStep step : start.itemsThatApply(value.steps())) {
                if (space == null) {
                    return null;
                }
                int process = step.move().call().mm();
                Range folio = space.windows().folio(process);
                Range pages = pagesOf(step, value, folio);
                space = space.then(callsOf(step, pages, space));
            }
        }
        return space;
    }

    /** If the halves need different arguments of mmap, each half gets its own mmap. */
    private List<Call> mmaps() {
        Call mmap = mapping.mmap();
        if (halvedValue == null) {
            return List.of(mmap);
        }
        List<Value> valuesOfRest = start.values().stream()
                .filter(value -> !value.equals(halvedValue))
                .toList();
        Call mmapOfRest = Mapping.of(kernel, valuesOfRest).mmap().with(Arg.LEN, mmap.len());
        if (mmapOfRest.equals(mmap)) {
            return List.of(mmap);
        }
        return List.of(mapHalf(mmap, start.usesLowerHalf()), mapHalf(mmapOfRest, !start.usesLowerHalf()));
    }

    private static Call mapHalf(Call mmap, boolean lower) {
        Range pages = half(mmap.range(), lower);
        return AddressSpace.callOnRange(mmap, pages).with(Arg.OFF, Mapping.mapsFile(mmap) ? pages.va() : 0);
    }

    private Range pagesOf(BuildStep step, Value value, Range folio) {
        return switch (step.scope()) {
            case OWN -> value.equals(halvedValue) ? half(folio, start.usesLowerHalf()) : folio;
            case REST -> half(folio, !start.usesLowerHalf());
            case BOTH -> folio;
        };
    }

    private static Range half(Range folio, boolean lower) {
        int pages = folio.len() / 2;
        return new Range(folio.mm(), lower ? folio.va() : folio.va() + pages, pages);
    }

    private List<Call> callsOf(BuildStep step, Range pages, AddressSpace space) {
        return switch (step.action()) {
            case CALL -> place(step.move(), pages, space);
            case WRITE -> write(pages, space);
            case EVICT -> space.eviction(List.of(pages));
            // Enable the folio's order again, with a THP call that takes its arguments from the setup.
            case ENABLE_ORDER -> List.of(mapping.setup().withType(CallType.THP));
        };
    }

    private List<Call> write(Range pages, AddressSpace space) {
        List<Call> stores = new ArrayList<>();
        if (Mapping.mapsFile(mapping.mmap())) {
            // A later punch or truncate may cut the file in the middle of a page, so the page's end needs data too.
            stores.addAll(place(STORE.with(Arg.GRANULE, Content.GRANULES - 1), pages, space));
        }
        stores.addAll(place(STORE, pages, space));
        return stores;
    }

    /** A load or store on all pages of a very large folio is reduced to a few sample pages. */
    private static List<Call> place(Move move, Range pages, AddressSpace space) {
        if (move.type().isMemoryAccess() && move.part() == Part.WHOLE) {
            return FolioWindows.accessedPages(pages).stream()
                    .map(range -> AddressSpace.callOnRange(move.call(), range))
                    .toList();
        }
        return List.of(space.place(move, pages));
    }
}
