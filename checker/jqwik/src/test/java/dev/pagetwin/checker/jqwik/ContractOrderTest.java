package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.nio.file.Path;
import net.jqwik.api.Example;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContractOrderTest {
    /** Each test fails at once, with its name. */
    static class Named extends LockstepContract {
        @Override
        protected Class<? extends DesignHooks> design() {
            return MteSwapTags.class;
        }

        @Override
        protected LockstepChains chains() {
            throw new AssertionError(StackWalker.getInstance()
                    .walk(frames -> frames.skip(1).findFirst())
                    .orElseThrow()
                    .getMethodName());
        }

        @Example
        @Override
        public void fixedCounterexamplesPass() {
            throw new AssertionError("fixedCounterexamplesPass");
        }
    }

    @Test
    void theUsersFilesComeFirstAndTheExhaustiveSearchLast(@TempDir Path temp) {
        assertThat(Jqwik.failuresOf(Named.class, temp))
                .containsSubsequence(
                        "fixedCounterexamplesPass", "seededBugsAreAbsent", "searchAgrees", "everyStateAgrees");
    }
}
