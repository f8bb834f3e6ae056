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
 * Lists what a user's design does in one step, for the text report and the HTML page. A <em>hook</em> is a method of
 * the design that the kernel calls. Below each hook come the <em>services</em> (methods of the kernel) that it has
 * called, and the fields of the design that it has changed:
 *
 * <pre>
 * swapRestore(slot=s0, pfn=p1)           MyTags.java:31
 *   env.setTagged(pfn=p1)                MyTags.java:33
 *   saved[0]: bytes 07 -&gt; none
 * </pre>
 *
 * <p>A step can make thousands of calls, so many are left out: repeated reads, most rounds of a loop, and hooks that do
 * not involve the user's own code or fields.
 *
 * <p>A design extends a class of the checker, and inherits the hooks that it does not override. A call is
 * {@code byUser()} if it is in the user's own code. The <em>place</em> of a call is its file and line.
 */
public final class HookText {
    /** The most rounds of one loop that are shown; see {@link #roundsToShow}. */
    private static final int MAX_ROUNDS_SHOWN = 4;

    /** The most changed fields that are listed below one hook. */
    private static final int CHANGES_SHOWN = 8;

    /** The most calls that {@link #addQueries} lists. */
    private static final int QUERIES_SHOWN = 2;

    private static final String INDENT = "  ";

    /** The pages, slots and other objects that the failure is about. Calls on these objects are preferred. */
    private final ReportFocus focus;

    /** Whether the step is the one that has failed. */
    private final boolean isFailingStep;

    private final List<Row> rows = new ArrayList<>();

    /**
     * A call, a changed field, or a remark.
     *
     * @param nested whether the row belongs to the hook above it
     * @param place the file and line of a call, or a remark such as "not implemented"; empty for other rows
     * @param byUser whether that place is in the user's code
     * @param isGap whether the row stands for omitted rows, as "... 3 similar calls" does
     */
    public record Row(boolean nested, String text, String place, boolean byUser, boolean isGap) {
        private Row(boolean nested, String text) {
            this(nested, text, /* place= */ "", /* byUser= */ false, /* isGap= */ false);
        }
    }

    private HookText(ReportFocus focus, boolean failing) {
        this.focus = focus;
        this.isFailingStep = failing;
    }

    /** The {@link #rows} as text, with each place at the right margin. */
    static List<String> lines(String indent, TracedStep step, ReportFocus focus, Divergence failure, boolean failing) {
        List<String> lines = new ArrayList<>();
        for (Row row : rows(step, focus, failure, failing)) {
            String margin = row.nested() ? indent + INDENT : indent;
            // Continuation lines are indented further than the first.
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
     * The rows that a report shows for a step.
     *
     * @param failure the failure of the run; null if the run passes
     * @param failing whether this is the failing step. For that step, the service calls of inherited hooks are shown
     *     too
     */
    public static List<Row> rows(TracedStep step, ReportFocus focus, @Nullable Divergence failure, boolean failing) {
        HookText text = new HookText(focus, failing);
        List<TracedCall> hooks = new ArrayList<>();
        for (TracedCall hook : withoutRereads(step.hooks(), HookText::onlyReadsPtes)) {
            if (text.isWorthShowing(hook, failure)) {
                hooks.add(hook);
            }
        }
        // If a hook only reads PTEs, its own row says enough, so its service calls are left out.
        Consumer<TracedCall> addHook = hook -> text.addHook(hook, /* withServices= */ !onlyReadsPtes(hook));
        text.addAbridged(/* nested= */ false, hooks, addHook);
        text.addQueries(step.queries());
        return text.rows;
    }

    private boolean isWorthShowing(TracedCall hook, @Nullable Divergence failure) {
        // A hook that only reads PTEs matters only if it may have read a wrong PTE. The checker compares every PTE
        // after each step, so that can only happen in the failing step, and only if the states differ after it.
        boolean leavesWrongState =
                isFailingStep && failure != null && !failure.differences().isEmpty();
        if (onlyReadsPtes(hook) && !leavesWrongState) {
            return false;
        }
        // A hook is missing if it is optional and the design does not implement it.
        if (hook.isMissing() && !showsMissingHook(hook, failure)) {
            return false;
        }
        return isFailingStep || !isRoutine(hook);
    }

    /** Whether to show the call of an optional hook that the design does not implement. */
    private boolean showsMissingHook(TracedCall hook, @Nullable Divergence failure) {
        // If the hook has a result, a default answers in its place, so the design has missed nothing.
        if (!hook.returnsNothing()) {
            return false;
        }
        // In a failing run, show the call only in the failing step. A leak is an exception: the hook that should have
        // freed the memory may be called long before the leak is found.
        return isFailingStep || failure == null || DesignEvidence.isLeak(failure);
    }

    /** Whether the hook is inherited, has run none of the design's code, and has changed none of its fields. */
    private static boolean isRoutine(TracedCall hook) {
        return hook.isInherited()
                && hook.changes().isEmpty()
                && hook.services().stream().noneMatch(TracedCall::byUser);
    }

    /** Drops each read whose arguments and result have been seen before. */
    private static List<TracedCall> withoutRereads(List<TracedCall> calls, Predicate<TracedCall> isRead) {
        Set<String> seen = new HashSet<>();
        // add() returns false for a read that was seen before.
        return calls.stream()
                .filter(call -> !isRead.test(call) || seen.add(call.text()))
                .toList();
    }

    private static boolean readsPte(TracedCall service) {
        return service.name().equals("read");
    }

    /** Whether this is a call of {@code get} (the hook that returns a PTE) that has done nothing but read PTEs. */
    private static boolean onlyReadsPtes(TracedCall hook) {
        return hook.name().equals("get")
                && !hook.threw()
                && hook.changes().isEmpty()
                && hook.services().stream().allMatch(HookText::readsPte);
    }

    /**
     * Adds <em>queries</em>: the hook calls by which the checker inspects the design after the step. A query is shown
     * only if it has thrown, or if it concerns the failure.
     */
    private void addQueries(List<TracedCall> queries) {
        Stream<TracedCall> throwing = queries.stream().filter(TracedCall::threw);
        Stream<TracedCall> relevant = queries.stream().filter(this::concernsFailure);
        List<TracedCall> shown = Stream.concat(throwing, relevant)
                .distinct()
                .limit(QUERIES_SHOWN)
                .toList();
        if (!shown.isEmpty()) {
            rows.add(new Row(/* nested= */ false, "then the checker asks:"));
            shown.forEach(query -> addHook(query, /* withServices= */ true));
        }
    }

    /** Whether the call's operands name a page, a slot or another object that the failure is about. */
    private boolean concernsFailure(TracedCall call) {
        return focus.isAbout(call.operands().symbols());
    }

    /** Adds the row of a hook, and below it the rows of its service calls and its changed fields. */
    private void addHook(TracedCall hook, boolean withServices) {
        rows.add(new Row(/* nested= */ false, hook.text(), hook.place(), hook.byUser(), /* isGap= */ false));
        boolean runsUsersCode = hook.byUser() || hook.services().stream().anyMatch(TracedCall::byUser);
        if (withServices && (isFailingStep || runsUsersCode)) {
            addAbridged(/* nested= */ true, withoutRereads(hook.services(), HookText::readsPte), this::addService);
        }
        // The recording keeps only a limited number of service calls, and counts the rest.
        addCountOfOmitted(/* nested= */ true, hook.unrecorded(), "more service call");
        // The changes that concern the failure come first, because false sorts before true.
        hook.changes().stream()
                .sorted(Comparator.comparing(change -> !focus.isAboutField(change)))
                .limit(CHANGES_SHOWN)
                .forEach(change -> rows.add(new Row(/* nested= */ true, change.text())));
        addCountOfOmitted(/* nested= */ true, hook.changes().size() - CHANGES_SHOWN, "more changed value");
    }

    /**
     * Adds a service call as the design writes it, {@code env.name(...)}. The list of services also holds the racing
     * accesses of another CPU, and these get no prefix.
     */
    private void addService(TracedCall service) {
        rows.add(new Row(
                /* nested= */ true,
                (service.isOfOtherCpu() ? "" : "env.") + service.text(),
                service.place(),
                service.byUser(),
                /* isGap= */ false));
    }

    /**
     * Adds the calls in their order, but not every round of a loop. Calls count as rounds of one loop if they have the
     * same {@link #callSites}. A row such as "... 3 similar calls" stands for the rounds that are left out.
     */
    private void addAbridged(boolean nested, List<TracedCall> calls, Consumer<TracedCall> addCall) {
        // A loop is identified by its call sites, and a round by its index in calls.
        Map<List<String>, List<Integer>> roundsByLoop = new HashMap<>();
        for (int i = 0; i < calls.size(); i++) {
            roundsByLoop
                    .computeIfAbsent(callSites(calls.get(i)), key -> new ArrayList<>())
                    .add(i);
        }
        Set<Integer> shown = new TreeSet<>();
        for (List<Integer> rounds : roundsByLoop.values()) {
            shown.addAll(roundsToShow(rounds, calls));
        }
        int firstUnlisted = 0;
        for (int i : shown) {
            addCountOfOmitted(nested, i - firstUnlisted, "similar call");
            addCall.accept(calls.get(i));
            firstUnlisted = i + 1;
        }
    }

    /**
     * Picks the rounds of a loop to show, as indexes in {@code calls}. A short loop is shown whole. Of a long loop, the
     * first and last rounds are shown, and a few others that concern the failure. The result may contain duplicates.
     */
    private List<Integer> roundsToShow(List<Integer> rounds, List<TracedCall> calls) {
        List<Integer> shown = new ArrayList<>(List.of(rounds.get(0), rounds.get(rounds.size() - 1)));
        boolean isShortLoop = rounds.size() <= MAX_ROUNDS_SHOWN;
        int roomBetween = MAX_ROUNDS_SHOWN - shown.size();
        rounds.stream()
                .skip(1)
                .filter(i -> isShortLoop || concernsFailure(calls.get(i)))
                .limit(roomBetween)
                .forEach(shown::add);
        return shown;
    }

    /** The name and source line of a call and of each service that it has called. */
    private static List<String> callSites(TracedCall call) {
        return Stream.concat(Stream.of(call), call.services().stream())
                .map(part -> part.name() + part.place())
                .distinct()
                .toList();
    }

    /** Appends a source location at the right margin of the last line, or of a new line if there is no room. */
    private static void addPlace(List<String> lines, String place) {
        int widthNeeded = lines.get(lines.size() - 1).length() + INDENT.length() + place.length();
        if (widthNeeded > Wrap.WIDTH) {
            lines.add("");
        }
        String last = lines.remove(lines.size() - 1);
        int padding = Math.max(0, Wrap.WIDTH - last.length() - place.length());
        lines.add(last + " ".repeat(padding) + place);
    }

    /** Adds a row such as "... 3 similar calls", unless the count is 0 or less. */
    private void addCountOfOmitted(boolean nested, int count, String noun) {
        if (count > 0) {
            rows.add(new Row(
                    nested,
                    "... " + Phrases.count(count, noun),
                    /* place= */ "",
                    /* byUser= */ false,
                    /* isGap= */ true));
        }
    }
}
