package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HugetlbRule;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import java.util.stream.Stream;

/**
 * How a rule for page tables and TLBs is checked, and which seeded bugs show that the check works.
 *
 * @param bug an entry of {@code checker/linux/bench/cases.toml}
 * @param modelBug empty if there is none
 * @param model says how the model is checked for this rule, or why it is not
 */
public record RuleRow(String name, String sentence, KernelCheck onKernels, String bug, String modelBug, String model) {
    // Common phrases for the component "model".

    private static final String BY_SAME_RULE = "by the same rule";

    private static final String ONLY_FOR_REVIEW = "it only asks for review";

    private static final String BY_COMPARISON = "by comparing PTEs and folios with the specification";

    public static final List<RuleRow> ALL = Stream.concat(
                    Stream.of(MmuRule.values()).map(RuleRow::of),
                    Stream.of(new RuleRow(
                            HugetlbRule.TITLE,
                            HugetlbRule.SENTENCE,
                            KernelCheck.PAGE_TABLES,
                            /* bug= */ "trial.hugetlb-clears-one",
                            /* modelBug= */ "",
                            /* model= */ "it has no hugetlb")))
            .toList();

    /** @param kernelBug the name of the kernel's seeded bug, without the prefix "trial." that it has in cases.toml */
    private RuleRow(MmuRule rule, String kernelBug, String modelBug, String model) {
        this(rule.title(), rule.sentence(), rule.onKernels(), "trial." + kernelBug, modelBug, model);
    }

    private static RuleRow of(MmuRule rule) {
        return switch (rule) {
            case BREAK_BEFORE_MAKE -> new RuleRow(rule, "contpte-no-flush", "convert-forgets-flush", BY_SAME_RULE);
            case BLOCK_FLUSHED_BEFORE_SET -> new RuleRow(rule, "hugetlb-no-break", "", ONLY_FOR_REVIEW);
            case NO_STALE_TRANSLATION -> new RuleRow(rule, "new-madvise-no-flush", "flags-forget-flush", BY_SAME_RULE);
            case OWED_FLUSH_IS_AWAITED ->
                new RuleRow(rule, "madvise-skips-batched-flush", "", "no flush is owed beyond its step");
            case NO_REUSE_BEFORE_FLUSH ->
                new RuleRow(rule, rule.title(), "", "a frame is freed and flushed in one step");
            case NO_LOST_DIRTY_BIT ->
                new RuleRow(rule, "contpte-plain-store", "convert-not-atomic", "by a store that races with the step");
            case DIRTY_STATE_IS_KEPT -> new RuleRow(rule, rule.title(), "convert-forgets-dirty", BY_COMPARISON);
            case DIRTY_FOR_HARDWARE -> new RuleRow(rule, rule.title(), "set-keeps-rdonly", BY_SAME_RULE);
            case TAGS_BEFORE_MAPPING ->
                new RuleRow(rule, rule.title(), "collapse-flags-a-hole", "by FlagAfterTags and ExposedTagsAreValid");
            case BARRIER_AFTER_TAGS -> new RuleRow(rule, rule.title(), "", "it has no weak memory ordering");
        };
    }

    public String inModel() {
        if (model.equals(ONLY_FOR_REVIEW)) {
            return "in the model too; " + model;
        }
        return modelBug.isEmpty() ? "not in the model: " + model : "in the model " + model + "; bug " + modelBug;
    }
}
