package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.Lane;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Describes in sentences the history of the pages, PTEs and swap slots involved in a divergence. */
final class History {
    /** Maps an attribute's prefix to its verb phrase; the default verb is "is". */
    private static final Map<String, String> VERBS = verbs();

    private History() {}

    /** The description of one step. */
    record Sentence(int step, String text) {}

    private static Map<String, String> verbs() {
        Map<String, String> verbs = new LinkedHashMap<>();
        verbs.put("-> ", "points to ");
        verbs.put("holds ", "holds ");
        verbs.put("does ", "does ");
        verbs.put("exists", "exists");
        verbs.put("flush ", "is flushed for ");
        for (String prefix : List.of("no ", "tags ", "data ", "PTE_CONT")) {
            verbs.put(prefix, "has " + prefix);
        }
        verbs.put("none", "holds nothing");
        verbs.put("present", "is present");
        verbs.put("hole", "is a hole");
        verbs.put("VMA ", "has a VMA ");
        verbs.put("tags being", "has its tags being");
        return verbs;
    }

    /** The names of the objects involved in the divergence. */
    static Set<String> involved(Counterexample cex) {
        Set<String> names = new LinkedHashSet<>();
        for (Difference difference : cex.divergence().differences()) {
            // A wrong counter implicates the object that it counts.
            names.addAll(names(difference.path(), cex));
            if (!names.isEmpty()) {
                return names;
            }
        }
        Op last = cex.ops().get(cex.ops().size() - 1);
        Map<String, String> ids = new LinkedHashMap<>();
        for (OpKind.Arg arg : Ops.kindOf(last).args()) {
            if (arg.of(last) instanceof Id id) {
                ids.put(arg.name(), id.symbol());
            }
        }
        String mm = ids.get("mm");
        String va = ids.get("va");
        if (mm != null && va != null) {
            names.add(mm + " " + va);
        } else {
            names.addAll(ids.values());
        }
        return names;
    }

    private static Set<String> names(String path, Counterexample cex) {
        Set<String> words = new LinkedHashSet<>(Arrays.asList(path.split("[ /]+")));
        Set<String> names = new LinkedHashSet<>();
        for (Id mm : cex.bounds().mmIds()) {
            for (Id va : cex.bounds().vaIds()) {
                if (words.contains(mm.symbol()) && words.contains(va.symbol())) {
                    names.add(mm.symbol() + " " + va.symbol());
                }
            }
        }
        if (names.isEmpty()) {
            List<Id> ids = new ArrayList<>(cex.bounds().pfns());
            ids.addAll(cex.bounds().slotIds());
            ids.addAll(cex.bounds().offsetIds());
            ids.addAll(cex.bounds().mmIds());
            ids.stream().map(Id::symbol).filter(words::contains).forEach(names::add);
        }
        return names;
    }

    /** Describes, step by step, changes to the involved objects and to references to them. */
    static List<Sentence> of(Counterexample cex, List<Lane> lanes) {
        Set<String> involved = involved(cex);
        Map<Integer, List<String>> parts = new TreeMap<>();
        for (Lane lane : lanes) {
            boolean own = involved.contains(lane.name()) || isOf(lane.name(), involved);
            boolean involvedBefore = false;
            for (Lane.Change change : lane.changes()) {
                boolean names = own || names(change.text(), involved);
                // Also report a reference that was just dropped.
                if (names || involvedBefore) {
                    parts.computeIfAbsent(change.step(), step -> new ArrayList<>())
                            .add(sentence(lane.name(), change));
                }
                involvedBefore = names;
            }
        }
        List<Sentence> sentences = new ArrayList<>();
        parts.forEach((step, phrases) -> {
            String op = Ops.kindOf(cex.ops().get(step - 1)).name();
            sentences.add(new Sentence(step, op + ": " + String.join("; ", phrases) + "."));
        });
        sentences.add(new Sentence(cex.divergence().step(), end(cex.divergence())));
        return sentences;
    }

    private static boolean isOf(String lane, Set<String> involved) {
        return involved.stream().anyMatch(name -> lane.startsWith(name + " "));
    }

    private static boolean names(String text, Set<String> involved) {
        return Arrays.stream(text.split("[^A-Za-z0-9]+")).anyMatch(involved::contains);
    }

    private static String sentence(String name, Lane.Change change) {
        return name + " " + change.attributes().stream().map(History::describe).collect(Collectors.joining(", "));
    }

    private static String describe(Lane.Attribute attribute) {
        String impl = attribute.impl();
        return impl == null
                ? describe(attribute.spec())
                : describe(attribute.spec()) + " in the specification but " + describe(impl) + " in the implementation";
    }

    private static String describe(String attribute) {
        String best = "";
        for (String prefix : VERBS.keySet()) {
            if (attribute.startsWith(prefix) && prefix.length() > best.length()) {
                best = prefix;
            }
        }
        String verb = VERBS.get(best);
        return verb == null ? "is " + attribute : verb + attribute.substring(best.length());
    }

    private static String end(Divergence divergence) {
        String broken = String.join(" and ", divergence.broken());
        String breaks = broken.isEmpty() ? "" : ", which breaks " + broken;
        if (divergence.differences().isEmpty()) {
            return "The implementation is wrong here" + (broken.isEmpty() ? "." : ": it breaks " + broken + ".");
        }
        Difference first = divergence.differences().get(0).brief();
        return "For " + first.path() + ", the specification says " + first.spec() + " and the implementation "
                + first.impl() + breaks + ".";
    }
}
