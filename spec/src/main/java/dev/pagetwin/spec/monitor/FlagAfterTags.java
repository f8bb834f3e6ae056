package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Pfn;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * {@code PG_mte_tagged} is set only after the page's tags are written.
 *
 * <p>Per page two states, <em>unwritten</em> and <em>written</em>: an allocation makes it unwritten, a write of all its
 * tags written, and the flag may be set in written alone. Between two steps a page is written if its tags are locked or
 * valid, so nothing is carried from step to step.
 */
public final class FlagAfterTags implements Monitor {
    @Override
    public String sentence() {
        return "PG_mte_tagged is set only after the page's tags are written.";
    }

    @Override
    public String harm() {
        return "a reader of page {0} may see stale tags before they are initialised";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        Set<Pfn> written = new HashSet<>();
        before.pages().forEach((page, content) -> {
            if (content.tagState() != TagState.UNTAGGED) {
                written.add(page);
            }
        });
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.Allocated allocated) {
                written.remove(allocated.page());
            } else if (event instanceof HardwareEvent.TagsWritten tags) {
                written.add(tags.page());
            } else if (event instanceof HardwareEvent.FlagSet flag) {
                checks.expect(written.contains(flag.page()), flag.page());
            }
        }
    }
}
