package example;

import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.model.twin.Twin;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;

/**
 * The property of pagetwin's manual. Its seed is fixed so that it prints what the manual shows: leave that out in
 * yours.
 */
class ByAddressPropertyTest {
    @Property(seed = "4")
    public void followsTheSpecification(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> chains() {
        return LockstepChains.of(ByAddress.class);
    }
}
