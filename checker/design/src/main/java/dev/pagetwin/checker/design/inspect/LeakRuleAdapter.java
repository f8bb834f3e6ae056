package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.lines.QueryCode;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.DesignHooks;
import java.util.function.Consumer;

/** Adds the {@link LeakRule} to the {@code leakedTags} of a design that its user has booted, as in the manager. */
public final class LeakRuleAdapter {
    private final DesignFields fields;
    private final boolean canShowStaleTags;

    public LeakRuleAdapter(Class<?> design, LineCoverage bytecode, QueryCode queries) {
        fields = DesignFields.of(design, queries);
        canShowStaleTags = StaleTags.canBeShownIn(bytecode);
    }

    /**
     * @param kernel one that has just booted with an instance of the design
     * @param unjudged gets the name of each field that may leak, or may be a pool
     */
    public void attach(Kernel kernel, Consumer<String> unjudged) {
        DesignHooks design = kernel.designState();
        LeakRule rule = new LeakRule(kernel, design, fields, canShowStaleTags, QueryWatch.NONE);
        kernel.tagAccess().buffers().findLostBuffersBy(rule::hasLostAnyBuffer);
        kernel.setDesignState(new DesignHooks() {
            @Override
            public void leakedTags(Consumer<String> report) {
                design.leakedTags(report);
                rule.check(report).forEach(field -> unjudged.accept(field.name()));
            }
        });
    }
}
