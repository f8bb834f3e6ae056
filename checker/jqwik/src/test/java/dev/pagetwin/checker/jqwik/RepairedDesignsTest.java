package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.reviews.Review;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Group;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Each repaired patch series, and each correct alternative to it, agrees with the specification in the presets of its
 * review. Every operation of those presets must take effect on every design.
 */
@Tag("slow")
class RepairedDesignsTest {
    abstract static class Agrees {
        private final LockstepChains chains;

        Agrees(String design, String review) {
            chains = LockstepChains.of(design, Review.named(review).presets().toArray(String[]::new));
        }

        @Property(seed = "1", tries = 300)
        @StatisticsReport(onFailureOnly = true)
        void repairedDesignMatchesTheSpecification(@ForAll("chains") ActionChain<Twin> chain) {
            chain.run();
        }

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return chains.withFullCoverage();
        }
    }

    @Group
    class Adi extends Agrees {
        Adi() {
            super("adi-repaired", "adi");
        }
    }

    @Group
    class Mte2020 extends Agrees {
        Mte2020() {
            super("mte-2020-fixed", "mte-2020");
        }
    }

    @Group
    class Cached extends Agrees {
        Cached() {
            super("mte-cached", "mte-2020");
        }
    }

    @Group
    class Slab extends Agrees {
        Slab() {
            super("mte-slab", "mte-2020");
        }
    }

    @Group
    class Compressed extends Agrees {
        Compressed() {
            super("mte-compressed", "mte-2020");
        }
    }

    @Group
    class Spilled extends Agrees {
        Spilled() {
            super("mte-spilled", "mte-2020");
        }
    }

    @Group
    class Contpte extends Agrees {
        Contpte() {
            super("mte-contpte", "contpte");
        }
    }

    @Group
    class ContptePerPage extends Agrees {
        ContptePerPage() {
            super("contpte-per-page", "contpte");
        }
    }
}
