package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.Watchdog;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Presets;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.ActionChain;

/** Gives a property one try for each run of a part. They are the runs of {@code pagetwin check} with the property's seed. */
@Retention(RetentionPolicy.RUNTIME)
@AddLifecycleHook(SuiteChains.Hook.class)
@interface SuiteChains {
    SuitePart value();

    final class Hook implements AroundPropertyHook {
        private static final ThreadLocal<Iterator<PlannedRun>> RUNS = new ThreadLocal<>();
        private static final ThreadLocal<SuitePart> PART = new ThreadLocal<>();

        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            PropertyAttributes attributes = context.attributes();
            String seed = attributes.seed().orElse(String.valueOf(SuitePart.SEED));
            PART.set(context.findAnnotation(SuiteChains.class).orElseThrow().value());
            List<PlannedRun> runs = PART.get().runs(Long.parseLong(seed));
            attributes.setSeed(seed);
            attributes.setTries(runs.size());
            // The same runs find the same failure again, and jqwik need not recreate it.
            attributes.setAfterFailure(AfterFailureMode.PREVIOUS_SEED);
            RUNS.set(runs.iterator());
            return property.executeAndFinally(RUNS::remove);
        }

        /** The chains of the property that this thread runs. */
        static Arbitrary<ActionChain<Twin>> chains() {
            if (PART.get() == SuitePart.CORE_MM) {
                ChainStatistics.CURRENT.get().require(Presets.forRandomTests(), Ops.KINDS);
            }
            Iterator<PlannedRun> runs = RUNS.get();
            return Arbitraries.fromGenerator(random -> Jqwik.chainOf(watched(runs.next())));
        }

        /** An endless loop of the implementation must fail the property. */
        private static PlannedRun watched(PlannedRun plan) {
            Consumer<LiveRun> script = run -> Watchdog.watch(() -> {
                plan.script().accept(run);
                return run;
            });
            return new PlannedRun(plan.origin(), plan.design(), plan.compare(), plan.preset(), plan.maxSteps(), script);
        }
    }
}
