package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The {@link Rule}s of the calls that read data or tags. A process must read what it last stored.
 *
 * <p>Linux often has a choice, so the specification's state, a {@link Memory}, keeps a set of possible contents for
 * each page. After a store of 7 and {@code MADV_FREE}, for example, a page holds either 7 or 0. A load of any other
 * number is a violation. A load of 0 is right, and leaves 0 as the only possible content.
 *
 * <p>Each rule below gives a precondition, and then the function that judges what the call has read.
 * {@code definedOnlyIf} adds a condition without which the specification does not predict the call.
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
                    Rule.everyVma(vma -> vma.permits(Flag.READ)), Reads::judgeCheckedLoad)
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    private Reads() {}

    /** Whether ptrace can read the tags of a VMA. */
    static boolean showsTags(Vma vma) {
        return vma.has(Flag.MTE) && vma.permits(Flag.READ);
    }

    private static Rule.Judge judgeReadOf(Field... fields) {
        return (memory, call, seen) -> judgeEachPage(memory, call, fields, seen);
    }

    private static Memory judgeEachPage(Memory before, Call call, Field[] fields, Observation seen) throws Violation {
        Memory memory = before;
        for (int i = 0; i < call.len(); i++) {
            if (Faults.judgeAccessTookPlace(memory, call, i, Flag.READ, seen)) {
                Content read = seen.pages().get(i).content();
                memory = judgePageRead(memory, call, i, fields, read);
            }
        }
        return memory;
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
                // Without PROT_MTE every tag must read as 0, which tells nothing about the page's real tags.
                requireMatching(Set.of(Content.ZERO), call, i, field, seen);
            } else {
                matching = requireMatching(matching, call, i, field, seen);
            }
        }
        return matching.size() == possible.size() ? memory : keepOnly(memory, pageRange, matching);
    }

    /**
     * Returns the possible contents that agree with what the call has read from its i-th page.
     *
     * @throws Violation if there are none
     */
    static Set<Content> requireMatching(Set<Content> possible, Call call, int i, Field field, Content seen)
            throws Violation {
        Set<Content> matching = Sets.filter(possible, content -> firstWrongGranule(content, call, field, seen) < 0);
        if (matching.isEmpty()) {
            throw wrongRead(possible, call, i, field, seen);
        }
        return matching;
    }

    /** The first granule (16 bytes) in which a content differs from what was read. Negative if there is none. */
    private static int firstWrongGranule(Content content, Call call, Field field, Content seen) {
        // A call reads either one granule, or the whole page.
        int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        return content.firstDifferingGranule(seen, field, call.get(Arg.GRANULE), count);
    }

    /** Describes a read that no possible content explains, by comparing it with the contents that agree the longest. */
    private static Violation wrongRead(Set<Content> possible, Call call, int i, Field field, Content seen) {
        int granule = possible.stream()
                .mapToInt(content -> firstWrongGranule(content, call, field, seen))
                .max()
                .orElseThrow();
        List<Long> allowed = possible.stream()
                .filter(content -> firstWrongGranule(content, call, field, seen) == granule)
                .map(content -> (long) content.get(field, granule))
                .distinct()
                .sorted()
                .toList();
        int found = seen.get(field, granule);
        String message = "page " + (call.firstPage() + i) + ", granule " + granule + ": read "
                + (found == Content.TORN ? "mixed bytes" : field.name().toLowerCase(Locale.ROOT) + " " + found)
                + ", expected " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        return new Violation(new Violation.Mismatch(kind(field, found), i, granule, found, allowed), message);
    }

    private static Violation.Kind kind(Field field, int found) {
        return switch (field) {
            case DATA -> found == 0 ? Violation.Kind.LOST_DATA : Violation.Kind.WRONG_DATA;
            case TAG -> found == 0 ? Violation.Kind.LOST_TAGS : Violation.Kind.WRONG_TAGS;
        };
    }

    /** Keeps only the contents whose tag explains why the load has passed or failed its tag check. */
    private static Memory judgeCheckedLoad(Memory memory, Call call, Observation seen) throws Violation {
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
        return keepOnly(memory, call.range(), matching);
    }

    /** Keeps only the given contents of a page: in the file for a shared mapping, and otherwise in the process. */
    private static Memory keepOnly(Memory memory, Range pageRange, Set<Content> contents) {
        Vma vma = memory.firstPageOf(pageRange).vma();
        if (vma.shared()) {
            return memory.withFileContents(vma.offset(), /* len= */ 1, old -> contents);
        }
        return memory.withEachPageChanged(
                pageRange, page -> new Page(vma, valuesThatMayHold(contents, memory, page, vma)));
    }

    /**
     * A private page is described by a set of {@link PageValue}s. Each is either an anonymous page with one content, or
     * the file's page, which may have several. Returns those that may hold one of these contents.
     */
    private static Set<PageValue> valuesThatMayHold(Set<Content> contents, Memory memory, Page page, Vma vma) {
        return Sets.filter(
                page.valuesAfterPossibleReclaim(),
                value -> Sets.any(memory.possibleContents(vma, value), contents::contains));
    }
}
