package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prints the design's part in a step: its hooks, and under each the services that it called and the fields that it
 * changed.
 */
public final class HookText {
    /** A longer loop is shown by its first call, its last, and a few that are about the failure. */
    private static final int REPEATS = 4;

    private static final int CHANGES_SHOWN = 8;
    private static final int QUERIES_SHOWN = 2;
    private static final String INDENT = "  ";

    private final Focus focus;
    private final boolean failing;
    private final List<Row> rows = new ArrayList<>();

    /**
     * A call, a changed field, or a remark.
     *
     * @param nested whether the row belongs to the hook above it
     * @param place the file and line of a call, or why it has none; empty for other rows
     * @param byUser whether that place is in the user's code
     */
    public record Row(boolean nested, String text, String place, boolean byUser) {
        private Row(boolean nested, String text) {
            this(nested, text, "", /* byUser= */ false);
        }
    }

    private HookText(Focus focus, boolean failing) {
        this.focus = focus;
        this.failing = failing;
    }

    /** The {@link #rows} as text, with each place at the right margin. */
    static List<String> lines(String indent, TracedStep step, Focus focus, Divergence failure, boolean failing) {
        List<String> lines = new ArrayList<>();
        for (Row row : rows(step, focus, failure, failing)) {
            String margin = row.nested() ? indent + INDENT : indent;
            List<String> wrapped = Wrap.words(margin + INDENT + INDENT, row.text());
            lines.add(margin + wrapped.get(0).strip());
            lines.addAll(wrapped.subList(1, wrapped.size()));
            if (!row.place().isEmpty()) {
                addPlace(lines, row.place());
            }
        }
        return lines;
    }

    /**
     * What a report shows of a step.
     *
     * @param failure the failure of the run; null if it passes
     * @param failing whether this is the failing step, which also shows the service calls of inherited hooks
     */
    public static List<Row> rows(TracedStep step, Focus focus, @Nullable Divergence failure, boolean failing) {
        HookText text = new HookText(focus, failing);
        // The checker reads every PTE after each step, so only the failing step can have read a wrong one.
        boolean showsReads =
                failing && failure != null && !failure.differences().isEmpty();
        // Most hooks are optional. But a leak may show some steps after the one that should have freed something.
        boolean showsMissing = failing || failure == null || DesignEvidence.isLeak(failure);
        List<TracedCall> hooks = withoutRereads(step.hooks(), HookText::onlyReadsPtes).stream()
                .filter(hook -> showsReads || !onlyReadsPtes(hook))
                .filter(hook -> !hook.isMissing() || showsMissing && hook.returnsNothing())
                .filter(hook -> failing || !isRoutine(hook))
                .toList();
        text.abridge(/* nested= */ false, hooks, hook -> text.hook(hook, /* withServices= */ !onlyReadsPtes(hook)));
        text.queries(step.queries());
        return text.rows;
    }

    /** Whether a hook that the design inherits has run none of the design's code, and changed none of its fields. */
    private static boolean isRoutine(TracedCall hook) {
        return hook.isInherited()
                && hook.changes().isEmpty()
                && hook.services().stream().noneMatch(TracedCall::byUser);
    }

    /** Drops each read whose arguments and result have been seen before. */
    private static List<TracedCall> withoutRereads(List<TracedCall> calls, Predicate<TracedCall> isRead) {
        Set<String> seen = new HashSet<>();
        return calls.stream()
                .filter(call -> !isRead.test(call) || seen.add(call.text()))
                .toList();
    }

    private static boolean readsPte(TracedCall service) {
        return service.name().equals("read");
    }

    private static boolean onlyReadsPtes(TracedCall hook) {
        return hook.name().equals("get")
                && !hook.threw()
                && hook.changes().isEmpty()
                && hook.services().stream().allMatch(HookText::readsPte);
    }

    private void queries(List<TracedCall> queries) {
        List<TracedCall> shown = Stream.concat(
                        queries.stream().filter(TracedCall::threw),
                        queries.stream().filter(query -> focus.isAbout(query.operands().symbols())))
                .distinct()
                .limit(QUERIES_SHOWN)
                .toList();
        if (!shown.isEmpty()) {
            rows.add(new Row(/* nested= */ false, "then the checker asks:"));
            shown.forEach(query -> hook(query, /* withServices= */ true));
        }
    }

    private void hook(TracedCall hook, boolean withServices) {
        rows.add(new Row(/* nested= */ false, hook.text(), hook.place(), hook.byUser()));
        if (withServices
                && (failing || hook.byUser() || hook.services().stream().anyMatch(TracedCall::byUser))) {
            abridge(/* nested= */ true, withoutRereads(hook.services(), HookText::readsPte), this::service);
        }
        leftOut(/* nested= */ true, hook.unrecorded(), "more service call");
        hook.changes().stream()
                .sorted(Comparator.comparing(change -> !focus.isAboutField(change)))
                .limit(CHANGES_SHOWN)
                .forEach(change -> rows.add(new Row(/* nested= */ true, change.text())));
        leftOut(/* nested= */ true, hook.changes().size() - CHANGES_SHOWN, "more changed value");
    }

    private void service(TracedCall service) {
        rows.add(new Row(
                /* nested= */ true,
                (service.isOfOtherCpu() ? "" : "env.") + service.text(),
                service.place(),
                service.byUser()));
    }

    /** Prints the calls, but not every round of a loop. */
    private void abridge(boolean nested, List<TracedCall> calls, Consumer<TracedCall> print) {
        Map<List<String>, List<Integer>> alike = new HashMap<>();
        for (int i = 0; i < calls.size(); i++) {
            alike.computeIfAbsent(path(calls.get(i)), key -> new ArrayList<>()).add(i);
        }
        Set<Integer> shown = new TreeSet<>();
        for (List<Integer> repeats : alike.values()) {
            shown.add(repeats.get(0));
            shown.add(repeats.get(repeats.size() - 1));
            repeats.stream()
                    .skip(1)
                    .filter(i -> repeats.size() <= REPEATS
                            || focus.isAbout(calls.get(i).operands().symbols()))
                    .limit(REPEATS - 2)
                    .forEach(shown::add);
        }
        int next = 0;
        for (int i : shown) {
            leftOut(nested, i - next, "similar call");
            print.accept(calls.get(i));
            next = i + 1;
        }
    }

    /** Calls are alike if they are at the same place, and call services from the same places. */
    private static List<String> path(TracedCall call) {
        return Stream.concat(Stream.of(call), call.services().stream())
                .map(part -> part.name() + part.place())
                .distinct()
                .toList();
    }

    private static void addPlace(List<String> lines, String place) {
        if (lines.get(lines.size() - 1).length() + INDENT.length() + place.length() > Wrap.WIDTH) {
            lines.add("");
        }
        String last = lines.remove(lines.size() - 1);
        lines.add(last + " ".repeat(Math.max(0, Wrap.WIDTH - last.length() - place.length())) + place);
    }

    private void leftOut(boolean nested, int count, String noun) {
        if (count > 0) {
            rows.add(new Row(nested, "... " + Phrases.count(count, noun)));
        }
    }
}
