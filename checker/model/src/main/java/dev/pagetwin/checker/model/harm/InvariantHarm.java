package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.harm.StoreHistory.Kind;
import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Puts the violation of an invariant into words for the report. */
final class InvariantHarm {
    /** A template that may be used only if the process has itself stored one of these kinds. */
    private record OwnStore(String template, Set<Kind> kinds) {}

    /** For content that the process has itself stored, and not, for example, inherited from a fork. */
    private static final Map<String, OwnStore> AFTER_OWN_STORE = Map.of(
            "NoLostData", new OwnStore("the data that {0} stored at {1} is lost", Set.of(Kind.DATA)),
            "NoLostTags", new OwnStore("the tags that {0} stored at {1} are lost", Set.of(Kind.TAGS)),
            "EmptyEntryReadsZero", new OwnStore("the page that {0} stored to at {1} is gone", StoreHistory.ANY_KIND),
            "ZeroPageReadsZero",
                    new OwnStore("{0} reads zeroes at {1} where it stored something", StoreHistory.ANY_KIND),
            "OnlyLazyFreeIsDiscardable",
                    new OwnStore(
                            "the content that {0} stored at {1} is lost under memory pressure", StoreHistory.ANY_KIND));

    private static final Map<String, Kind> WRONG_READS =
            Map.of("ProgramReadsItsData", Kind.DATA, "ProgramReadsItsTags", Kind.TAGS);

    private static final int MAX_LEAK_LENGTH = 81;

    private InvariantHarm() {}

    static Harm describe(Invariant invariant, Place place, Machine m, StoreHistory stores) {
        String name = invariant.name();
        // Leaked tags and wrong reads have their own types of Harm, and need no template.
        if (name.equals(Harm.LeakedTags.PROPERTY)) {
            return new Harm.LeakedTags(name, fitted(place.toString()));
        }
        Kind wrongRead = WRONG_READS.get(name);
        // The place of a wrong read is a process and an address.
        if (wrongRead != null
                && place.parts().get(0) instanceof MmId mm
                && place.parts().get(1) instanceof Va va) {
            return new Harm.WrongRead(name, wrongRead, mm, va);
        }
        OwnStore ownStore = AFTER_OWN_STORE.get(name);
        if (ownStore != null && hasStoredAt(place, ownStore.kinds(), m, stores)) {
            return HarmTemplates.fill(name, ownStore.template(), place);
        }
        return HarmTemplates.fill(name, invariant.harm(), place);
    }

    private static boolean hasStoredAt(Place place, Set<Kind> kinds, Machine m, StoreHistory stores) {
        List<Object> parts = place.parts();
        if (parts.size() != 2) {
            return false;
        }
        if (parts.get(0) instanceof MmId mm && parts.get(1) instanceof Va va) {
            boolean isMapped = m.mms().has(mm) && m.mm(mm).vmas().has(va);
            return isMapped && stores.hasStoredPartOf(kinds, mm, va, m.stored(mm, va));
        }
        return parts.get(1) instanceof Offset offset
                && m.file().ghost().has(offset)
                && stores.hasAnyoneStoredPartOf(kinds, m.file().ghost().at(offset));
    }

    /** A design's description of a leak may be any text, and must fit on a line of a counterexample. */
    private static String fitted(String leak) {
        String line = leak.replaceAll("[^!-~]+", " ").strip();
        if (line.length() > MAX_LEAK_LENGTH) {
            return line.substring(0, MAX_LEAK_LENGTH - 3) + "...";
        }
        return line.isEmpty() ? "something" : line;
    }
}
