package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HugetlbRule;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import java.util.stream.Stream;

/**
 * One row of the table that lists the rules for page tables, and says how each is checked and tested. A rule is tested
 * by a <i>seeded bug</i>: a deliberate bug, in a kernel or in the model, that breaks it.
 *
 * @param name the rule's title
 * @param sentence the rule in words
 * @param onKernels how the rule is checked on a kernel
 * @param bug the seeded bug of a kernel, as a case of {@code cases.toml}
 * @param modelBug a seeded bug of the model; empty if the model cannot have one
 * @param model how the model is checked for it, or why it is not
 */
public record RuleRow(String name, String sentence, KernelCheck onKernels, String bug, String modelBug, String model) {
    // The texts for the component "model" that are not specific to one rule.
    private static final String BY_SAME_RULE = "by the same rule";
    private static final String ONLY_FOR_REVIEW = "it only asks for review";
    private static final String BY_COMPARISON = "by comparing PTEs and folios with the specification";

    /** A row for each {@link MmuRule}, and one for the rule for hugetlb. */
    public static final List<RuleRow> ALL = Stream.concat(
                    Stream.of(MmuRule.values()).map(RuleRow::of),
                    Stream.of(new RuleRow(
                            HugetlbRule.TITLE,
                            HugetlbRule.SENTENCE,
                            KernelCheck.PAGE_TABLES,
                            "trial.hugetlb-clears-one",
                            "",
                            "it has no hugetlb")))
            .toList();

    private RuleRow(MmuRule rule, String trial, String modelBug, String model) {
        this(rule.title(), rule.sentence(), rule.onKernels(), "trial." + trial, modelBug, model);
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

    /** Says how the model is checked for this rule, such as {@code not in the model: it has no hugetlb}. */
    public String inModel() {
        if (model.equals(ONLY_FOR_REVIEW)) {
            return "in the model too; " + model;
        }
        return modelBug.isEmpty() ? "not in the model: " + model : "in the model " + model + "; bug " + modelBug;
    }
}
