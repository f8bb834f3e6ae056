// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.stream.Stream;

/** The {@link Rule}s of a core file and a hibernation image, which both hold tags beside the data. */
final class Images {

    /**
     * A core file has what the process would read. Each PROT_MTE VMA has a {@code PT_AARCH64_MEMTAG_MTE} segment
     * ({@code mte_dump_tag_range}); the result is the number of pages that lie in one. A page that the file lacks is an
     * error.
     */
    static final Rule COREDUMP = Rule.checkingObservation(Rule.everyVma(Images::isDumped), Images::judgeCoreFile)
            .definedOnlyIf((memory, _) -> !memory.setup().has(Arg.LIMIT));

    /** No process notices that the power was off ({@code swsusp_mte_save_tags}), or that the attempt failed. */
    static final Rule HIBERNATE =
            Rule.INVISIBLE.definedOnlyIf((memory, _) -> memory.setup().is(Arg.RAM, "large")
                    && !memory.setup().has(Arg.CPUS)
                    && !memory.setup().has(Arg.LIMIT));

    private Images() {}

    /** A dump does not wait for userfaults, and leaves out {@code MAP_DROPPABLE}. */
    private static boolean isDumped(Vma vma) {
        return vma.permits(Flag.READ) && !vma.hasUserfaultfd() && !vma.has(Flag.DROPPABLE);
    }

    private static Memory judgeCoreFile(Memory before, Call call, Observation seen) throws Violation {
        Memory memory = before;
        int taggedPages = 0;
        for (int i = 0; i < call.len(); i++) {
            if (Faults.judgeAccessTookPlace(memory, call, i, Flag.READ, seen)) {
                Content content = seen.pages().get(i).content();
                // A page that cannot be faulted in becomes a hole (get_dump_page), so a possible hole is not judged.
                Field[] comparedFields = Stream.of(Field.values())
                        .filter(field -> !seen.mayFail() || !mayBeHole(before, content, field))
                        .toArray(Field[]::new);
                memory = Reads.judgePageRead(memory, call, i, comparedFields, content);
                taggedPages += memory.firstPageOf(call.range().page(i)).vma().has(Flag.MTE) ? 1 : 0;
            }
        }
        return Rule.requireResult(taggedPages, memory, seen);
    }

    /** A hole reads as zeros. Of a hugetlb page, any part may be a hole, so other content proves nothing. */
    private static boolean mayBeHole(Memory memory, Content content, Field field) {
        return memory.usesHugetlb() || content.firstDifferingGranule(Content.ZERO, field, 0, Content.GRANULES) < 0;
    }
}
