package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** The property must fail, and jqwik must shrink the failure to this chain, whose steps break this invariant. */
@Retention(RetentionPolicy.RUNTIME)
@AddLifecycleHook(ShrinksTo.Hook.class)
@interface ShrinksTo {
    String breaks();

    String chain();

    final class Hook implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            ShrinksTo expected = context.findAnnotation(ShrinksTo.class).orElseThrow();
            PropertyExecutionResult result = property.execute();
            assertThat(result.throwable()).containsInstanceOf(DivergenceError.class);
            DivergenceError failure = (DivergenceError) result.throwable().orElseThrow();
            assertThat(failure.actions).isEqualTo(expected.chain().lines().toList());
            assertThat(failure.divergence.broken()).contains(expected.breaks());
            return result.mapToSuccessful();
        }

        /** Runs inside {@link CounterexampleHook}, which would write a file for the failure. */
        @Override
        public int aroundPropertyProximity() {
            return 200;
        }
    }
}
