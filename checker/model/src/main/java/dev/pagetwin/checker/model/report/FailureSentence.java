package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.harm.StoreHistory;
import dev.pagetwin.checker.model.harm.StoreHistory.Kind;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.MmId;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says in one sentence what a failure means for the program, such as "process A reads tag 0 at v0, but stored 1". It
 * names only processes, calls and stores that occur in the counterexample's steps.
 */
public final class FailureSentence {
    /** Tags, as a counterexample file has them: one hexadecimal digit for each granule. */
    private static final Pattern HEX_DIGITS = Pattern.compile("[0-9a-f]+");

    private final Counterexample cex;
    private final Divergence failure;
    private final Counterexample.Step failingStep;

    /** Null if only the file is at hand. */
    private final @Nullable RecordedRun recording;

    private final StoreHistory stores = new StoreHistory();

    private FailureSentence(Counterexample cex, @Nullable RecordedRun recording) {
        this.cex = cex;
        this.recording = recording;
        this.failure = cex.divergence();
        this.failingStep = cex.steps().getLast();
        for (Counterexample.Step step : cex.allSteps()) {
            stores.add(step.op(), step.result());
        }
    }

    /** In lower case, without a full stop. It is about the kernel's state if no effect on the program is known. */
    public static String of(Counterexample cex) {
        return new FailureSentence(cex, /* recording= */ null).describe();
    }

    /** Like {@link #of(Counterexample)}, but also has the values of a wrong read that only later steps bring about. */
    public static String of(Counterexample cex, RecordedRun recording) {
        return new FailureSentence(cex, recording).describe();
    }

    /** The harm, as of the last step. Empty unless steps after the failing one lead to it, and have all run. */
    public static Optional<String> ofLaterHarm(Counterexample cex, RecordedRun recording) {
        Counterexample.Impact effect = cex.impact();
        if (effect == null || effect.steps().isEmpty() || !recording.reachesHarmOf(cex)) {
            return Optional.empty();
        }
        // The last step need not read anything.
        String harm = new FailureSentence(cex, recording).describeEffect(effect, /* reads= */ "would read");
        return Optional.of("after step " + recording.lastStep() + ", " + harm);
    }

    private String describe() {
        if (failure.differences().stream()
                .anyMatch(difference -> difference.place().equals(StatePath.AT_BOOT))) {
            return "the design's invariant " + String.join(", ", failure.broken()) + " is false before any step";
        }
        WrongValue read = wrongValueReadByFailingStep();
        if (read != null) {
            return read.sentence("reads");
        }
        Counterexample.Impact effectOnProgram = cex.impact();
        boolean hasThrown = failure.throwSite() != null;
        if (effectOnProgram != null && !hasThrown) {
            return describeEffect(effectOnProgram, "reads");
        }
        return describeKernelState();
    }

    // ---- case 1: the failing step has itself read a wrong value

    private record WrongValue(MmId process, String found, String place, String expected, boolean hasStoredExpected) {
        String sentence(String reads) {
            return "process " + process + " " + reads + " " + found + " at " + place
                    + (hasStoredExpected ? ", but stored " : " instead of ") + expected;
        }
    }

    private @Nullable WrongValue wrongValueReadByFailingStep() {
        Result implResult = failure.implResultOrElse(failingStep.result());
        // Both results must be values, and not "ok" or an error.
        if (!(implResult instanceof Result.Value found)
                || !(failingStep.result() instanceof Result.Value expected)
                || found.equals(expected)) {
            return null;
        }
        Op op = Raced.withoutRace(failingStep.op());
        if (op instanceof Ldg ldg) {
            boolean hasStored = stores.hasStoredValue(Kind.TAGS, ldg.mm(), ldg.va(), expected.value());
            return new WrongValue(ldg.mm(), "tag " + found.text(), ldg.va().symbol(), expected.text(), hasStored);
        }
        if (op instanceof Load load) {
            boolean hasStored = stores.hasStoredValue(Kind.DATA, load.mm(), load.va(), expected.value());
            return new WrongValue(
                    load.mm(), "the value " + found.text(), load.va().symbol(), expected.text(), hasStored);
        }
        return null;
    }

    // ---- case 2: the counterexample records an effect that the program can see

    private String describeEffect(Counterexample.Impact effect, String reads) {
        return switch (effect.harm()) {
            case Harm.LeakedTags leak -> describeLeak(leak);
            // For example: "the page of " + "process A" + " at v0 is wrongly marked clean".
            case Harm.Event event ->
                event.opening() + (event.process() == null ? "" : "process " + event.process()) + event.closing();
            case Harm.WrongRead read -> {
                WrongValue value = wrongValueInRecording(read);
                // A file has the page's contents only at the failure. Further steps might change them.
                if (value == null && effect.steps().isEmpty()) {
                    value = wrongValueInPage(read);
                }
                yield value != null ? value.sentence(reads) : "process " + read.words();
            }
        };
    }

    private static String describeLeak(Harm.LeakedTags leak) {
        if (leak.isField()) {
            return Harm.LeakedTags.PREFIX + "no page needs " + leak.description() + " any more, but it is not freed";
        }
        return leak.isBlock() ? "tag storage leaks: " + leak.description() : ImplMessages.ofLeak(leak.words());
    }

    private @Nullable WrongValue wrongValueInRecording(Harm.WrongRead read) {
        if (recording == null || !recording.reachesHarmOf(cex)) {
            return null;
        }
        Machine state = recording.snapshotAfter(cex.allSteps().size()).withStores();
        PageContents page = PageContents.at(state, List.of(read.process(), read.va()));
        if (page == null) {
            return null;
        }
        if (read.kind() == Kind.TAGS) {
            return firstWrongTag(
                    read, page.found().tags().toString(), page.stored().tags().toString());
        }
        int found = page.found().data();
        int stored = page.stored().data();
        return found == stored ? null : wrongData(read, String.valueOf(found), String.valueOf(stored));
    }

    /** Null if the wrong and the right value are not known for certain. */
    private @Nullable WrongValue wrongValueInPage(Harm.WrongRead read) {
        String field = read.kind() == Kind.TAGS ? "tags" : "data";
        List<Difference> wrongPages = failure.differences().stream()
                .filter(difference -> difference.place().isFieldOfPage(field))
                .toList();
        boolean addressSpaceDiffers = failure.differences().stream()
                .anyMatch(difference -> difference.place().process() != null);
        if (wrongPages.size() != 1 || addressSpaceDiffers) {
            // It is not certain which page the read sees.
            return null;
        }
        Difference page = wrongPages.get(0);
        return read.kind() == Kind.DATA
                ? wrongData(read, page.impl(), page.spec())
                : firstWrongTag(read, page.impl(), page.spec());
    }

    private WrongValue wrongData(Harm.WrongRead read, String found, String expected) {
        boolean fitsInInt = expected.matches("[0-9]{1,9}");
        boolean hasStored =
                fitsInInt && stores.hasStoredValue(Kind.DATA, read.process(), read.va(), Integer.parseInt(expected));
        return new WrongValue(
                read.process(),
                "the value " + CexFacts.dataInHex(found),
                read.va().symbol(),
                CexFacts.dataInHex(expected),
                hasStored);
    }

    /** A counterexample file cuts the tags of a large page short. Returns null if they differ only later. */
    private @Nullable WrongValue firstWrongTag(Harm.WrongRead read, String foundTags, String expectedTags) {
        int granule = Arrays.mismatch(expectedTags.toCharArray(), foundTags.toCharArray());
        boolean isBeforeCut = granule >= 0
                && granule < Math.min(expectedTags.length(), foundTags.length())
                && HEX_DIGITS.matcher(expectedTags.substring(0, granule + 1)).matches();
        if (!isBeforeCut) {
            return null;
        }
        String va = read.va().symbol();
        String place = expectedTags.length() == 1 ? va : "granule " + granule + " of " + va;
        String expected = expectedTags.substring(granule, granule + 1);
        boolean hasStored = stores.hasStoredValue(Kind.TAGS, read.process(), read.va(), Integer.parseInt(expected, 16));
        return new WrongValue(read.process(), "tag " + foundTags.charAt(granule), place, expected, hasStored);
    }

    // ---- case 3: only the kernel is known to be wrong

    private String describeKernelState() {
        String call = Ops.kindOf(failingStep.op()).name();
        if (failure.differences().isEmpty()) {
            return describeBrokenRule(call);
        }
        Difference first = CexFacts.readable(failure).getFirst();
        return switch (failure.failure()) {
            case CRASH -> call + " goes wrong: " + describeProblem(first);
            case REPRESENTATION -> call + " corrupts the kernel's state: " + describeProblem(first);
            case PROGRESS -> "after " + call + ", the kernel cannot finish its work: " + describeProblem(first);
            case DIVERGENCE, INVARIANT ->
                first.isResult()
                        ? call + " returns " + first.impl() + ", but must return " + first.spec()
                        : "after " + call + ", " + DifferenceWords.of(first);
        };
    }

    /** Only names the rule: the report prints its full statement below the steps. */
    private String describeBrokenRule(String call) {
        List<String> builtInRules =
                List.copyOf(CexFacts.statementsOfBrokenProperties(cex).keySet());
        if (builtInRules.isEmpty()) {
            return call + " breaks the design's invariant or promise " + String.join(", ", failure.broken());
        }
        return call + " breaks a rule: " + builtInRules.get(0);
    }

    private static String describeProblem(Difference difference) {
        ThrowSite site = difference.throwSite();
        return site == null ? difference.impl() : site.text();
    }
}
