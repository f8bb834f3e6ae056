package dev.pagetwin.impl.arch.adi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class TagStoreTest {
    private static final int LAST = 9;

    private final TagStore store = new TagStore(2, 4, 1);

    @Test
    void aRangeBeginsAtThePageAndIsAsLongAsASpan() {
        store.changeUsers(store.assignFreeDescriptor(2, LAST), 1);
        assertThat(store.descriptorOf(1)).isEqualTo(-1);
        assertThat(store.descriptorOf(2)).isZero();
        assertThat(store.descriptorOf(5)).isZero();
        assertThat(store.descriptorOf(6)).isEqualTo(-1);
    }

    @Test
    void aRangeEndsBeforeTheNextOne() {
        store.changeUsers(store.assignFreeDescriptor(4, LAST), 1);
        int lower = store.assignFreeDescriptor(2, LAST);
        store.changeUsers(lower, 1);
        assertThat(store.end(lower)).isEqualTo(3);
        assertThat(store.descriptorOf(3)).isEqualTo(lower);
    }

    @Test
    void aRangeEndsWithTheAddressSpace() {
        assertThat(store.end(store.assignFreeDescriptor(8, LAST))).isEqualTo(LAST);
    }

    @Test
    void allocationFailsWhenAllDescriptorsAreInUse() {
        store.changeUsers(store.assignFreeDescriptor(0, LAST), 1);
        assertThat(store.hasFree()).as("a block is free").isTrue();
        store.changeUsers(store.assignFreeDescriptor(4, LAST), 1);
        assertThat(store.hasFree()).as("a block is free").isFalse();
        assertThatThrownBy(() -> store.assignFreeDescriptor(8, LAST)).hasMessage("no descriptor is free");
    }

    @Test
    void theLastUserFreesTheTagsOfTheWholeRange() {
        int descriptor = store.assignFreeDescriptor(0, LAST);
        store.changeUsers(descriptor, 1);
        store.changeUsers(descriptor, 1);
        store.put(descriptor, 1, new byte[] {7});
        store.changeUsers(descriptor, -1);
        assertThat(store.get(store.descriptorOf(1), 1)).containsExactly(7);
        store.changeUsers(descriptor, -1);
        assertThat(store.descriptorOf(1)).isEqualTo(-1);
        assertThat(store.get(store.assignFreeDescriptor(0, LAST), 1)).containsExactly(0);
    }

    @Test
    void userCountsDoNotOverflow() {
        int descriptor = store.assignFreeDescriptor(0, LAST);
        for (int i = 0; i < 1000; i++) {
            store.changeUsers(descriptor, 1);
        }
        assertThat(store.users(descriptor)).isEqualTo(Byte.MAX_VALUE);
    }
}
