package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * The {@link Rule}s of the calls that read data or tags. A process must read what it last stored.
 *
 * <p>A page may have several possible contents ({@link Memory}), since Linux often has a choice. A read must agree with
 * at least one of them, and rules out the others for all later reads.
 *
 * <p>Each rule has a precondition, and a function that judges what the call has read. {@code definedOnlyIf} adds a
 * condition without which the specification does not predict the call.
 */
final class Reads {
    /** Reads the data and tags of whole pages. */
    static final Rule READ = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.DATA, Field.TAG));

    /** A load instruction, or {@code process_vm_readv}. */
    static final Rule LOAD = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.DATA));

    /** A read through {@code /proc/self/mem} ({@code __access_remote_vm}). */
    static final Rule MEM_READ = LOAD.definedOnlyIf(Rule.everyVma(vma -> vma.permits(Flag.READ)));

    /**
     * An {@code O_DIRECT} write to disk, which reads the process's page. The page is pinned meanwhile
     * ({@code bio_iov_iter_get_pages}).
     */
    static final Rule DIRECT_WRITE = LOAD.definedOnlyIf(Rule::hasNoInjectedFailure);

    /** A tag load instruction. */
    static final Rule LDG = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.TAG));

    /** {@code PTRACE_PEEKMTETAGS} ({@code __access_remote_tags}). */
    static final Rule PTRACE_PEEK = Rule.checkingObservation(Rule.everyVma(Reads::showsTags), judgeReadOf(Field.TAG));

    /**
     * A load through a tagged pointer, with synchronous tag checks. It is not combined with injected allocation
     * failures, since the signal's {@code si_code} would then be lost.
     */
    static final Rule CHECKED_LOAD = Rule.checkingObservation(
                    Rule.everyVma(vma -> vma.permits(Flag.READ)), Reads::checkedLoad)
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    private Reads() {}

    /** Whether ptrace can read the tags of a VMA. */
    static boolean showsTags(Vma vma) {
        return vma.has(Flag.MTE) && vma.permits(Flag.READ);
    }

    /** Judges a read of these fields on each page of the call. */
    private static Rule.Judge judgeReadOf(Field... fields) {
        return (before, call, seen) -> {
            Memory memory = before;
            for (int i = 0; i < call.len(); i++) {
                if (Faults.judgeAccessTookPlace(memory, call, i, Flag.READ, seen)) {
                    memory = judgePageRead(
                            memory, call, i, fields, seen.pages().get(i).content());
                }
            }
            return memory;
        };
    }

    /** Checks what the call has read from its i-th page, and returns the state with only the contents that agree. */
    static Memory judgePageRead(Memory memory, Call call, int i, Field[] fields, Content seen) throws Violation {
        Range pageRange = call.range().page(i);
        Set<Content> possible = memory.possibleContents(pageRange.mm(), pageRange.va());
        Set<Content> matching = possible;
        // A KVM guest sees the tags of every page, even without PROT_MTE.
        boolean seesTags =
                memory.firstPageOf(pageRange).vma().has(Flag.MTE) || call.type().isByKvmGuest();
        for (Field field : fields) {
            if (field == Field.TAG && !seesTags) {
                // Without PROT_MTE every tag must read as 0. The call below checks that. Its result is dropped, because
                // the read tells nothing about the page's real tags.
                requireMatching(Set.of(Content.ZERO), call, i, field, seen);
            } else {
                matching = requireMatching(matching, call, i, field, seen);
            }
        }
        return matching.size() == possible.size() ? memory : narrowed(memory, pageRange, matching);
    }

    /** Keeps only the given contents of a page: in the file for a shared mapping, and otherwise in the process. */
    private static Memory narrowed(Memory memory, Range pageRange, Set<Content> matching) {
        Vma vma = memory.firstPageOf(pageRange).vma();
        if (vma.shared()) {
            return memory.withFileContents(vma.offset(), /* len= */ 1, old -> matching);
        }
        // A private page has a set of possible values. Each value is an anonymous page with one content, or stands for
        // the file's page, which may have several. Keep each value that has at least one matching content.
        return memory.withEachPageChanged(
                pageRange,
                page -> new Page(
                        vma,
                        Sets.filter(
                                page.valuesAfterPossibleReclaim(),
                                value -> Sets.any(memory.possibleContents(vma, value), matching::contains))));
    }

    /**
     * Returns the possible contents that agree with what the call has read from its i-th page.
     *
     * @throws Violation if there are none
     */
    static Set<Content> requireMatching(Set<Content> possible, Call call, int i, Field field, Content seen)
            throws Violation {
        // A call reads either one granule, or the whole page.
        int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        // Gives the first granule in which a content differs from what was read, or a negative number if it agrees.
        ToIntFunction<Content> firstWrongGranule =
                content -> content.firstDifferingGranule(seen, field, call.get(Arg.GRANULE), count);
        Set<Content> matching = Sets.filter(possible, content -> firstWrongGranule.applyAsInt(content) < 0);
        if (!matching.isEmpty()) {
            return matching;
        }
        // No content agrees. Report those that agree up to the latest granule, and what they have in that granule.
        int granule = possible.stream().mapToInt(firstWrongGranule).max().orElseThrow();
        List<Long> allowed = possible.stream()
                .filter(content -> firstWrongGranule.applyAsInt(content) == granule)
                .map(content -> (long) content.get(field, granule))
                .distinct()
                .sorted()
                .toList();
        int found = seen.get(field, granule);
        String message = "page " + (call.firstPage() + i) + ", granule " + granule + ": read "
                + (found == Content.TORN ? "mixed bytes" : field.name().toLowerCase(Locale.ROOT) + " " + found)
                + ", expected " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        throw new Violation(new Violation.Mismatch(kind(field, found), i, granule, found, allowed), message);
    }

    private static Violation.Kind kind(Field field, int found) {
        return switch (field) {
            case DATA -> found == 0 ? Violation.Kind.LOST_DATA : Violation.Kind.WRONG_DATA;
            case TAG -> found == 0 ? Violation.Kind.LOST_TAGS : Violation.Kind.WRONG_TAGS;
        };
    }

    /** Keeps only the contents whose tag explains why the load has passed or failed its tag check. */
    private static Memory checkedLoad(Memory memory, Call call, Observation seen) throws Violation {
        if (!Faults.judgeAccessTookPlace(memory, call, /* i= */ 0, Flag.READ, seen)) {
            return memory;
        }
        Fault fault = seen.pages().get(0).fault();
        // Without PROT_MTE no tag is checked, whatever the page has.
        boolean checksTags = memory.vma(call.mm(), call.va()).has(Flag.MTE);
        boolean hasPassed = fault == Fault.NONE;
        Set<Content> matching = Sets.filter(memory.possibleContents(call.mm(), call.va()), content -> {
            boolean wouldPass = !checksTags || content.get(Field.TAG, call.get(Arg.GRANULE)) == call.get(Arg.TAG);
            return wouldPass == hasPassed;
        });
        if (matching.isEmpty()) {
            Fault expected = hasPassed ? Fault.TAG_CHECK : Fault.NONE;
            throw Violation.fault(call, /* page= */ 0, fault, expected);
        }
        return narrowed(memory, call.range(), matching);
    }
}
