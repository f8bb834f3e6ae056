package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.PteWalker;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What a read of a page would find, after any fault, and what was last stored there. */
record PageContents(Page found, Content stored) {
    /** {@code place} is that of a broken invariant. Null unless it names an address or file offset with a page. */
    static @Nullable PageContents at(Machine m, List<Object> place) {
        if (place.size() == 2 && place.get(0) instanceof MmId mm && place.get(1) instanceof Va va && m.alive(mm)) {
            Pte.Present pte = m.mm(mm).present(va);
            if (pte != null) {
                return new PageContents(m.page(pte.page()), m.stored(mm, va));
            }
        }
        Map<List<Object>, PageContents> notPresent = new HashMap<>();
        PteWalker.nonPresent(
                m,
                (owner, at, restored, stored) ->
                        notPresent.put(List.of(owner, at), new PageContents(restored, stored)));
        return notPresent.get(place);
    }

    /** {@code page} names it, such as {@code A v0}. */
    List<Difference> differences(String page) {
        List<Difference> differences = new ArrayList<>();
        if (!found.tags().equals(stored.tags())) {
            differences.add(new Difference(
                    "tags of " + page,
                    RunLengths.ofTags(stored.tags().toString()),
                    RunLengths.ofTags(found.tags().toString())));
        }
        if (found.data() != stored.data()) {
            differences.add(new Difference(
                    "data of " + page, Integer.toHexString(stored.data()), Integer.toHexString(found.data())));
        }
        return differences;
    }
}
