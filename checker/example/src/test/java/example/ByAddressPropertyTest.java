package example;

import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.model.twin.Twin;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;

/** A property of its own, with some of the operations. The design fails even without fork. */
class ByAddressPropertyTest {
    @Property
    public void keepsTags(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> chains() {
        return LockstepChains.of(ByAddress.class).without("fork");
    }
}
