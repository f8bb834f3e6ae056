package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * The tags of a page are written only while storage is reserved for it.
 *
 * <p>Otherwise they land in a frame that may hold unrelated data.
 */
public final class TagsAreWrittenInStorage implements Monitor {
    @Override
    public String sentence() {
        return "The tags of a page are written only while storage is reserved for it.";
    }

    @Override
    public String harm() {
        return "the tags of page {0} overwrite another page's data";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.TagsWritten written && before.managed()) {
                checks.expect(
                        !events.contains(new HardwareEvent.TagsWrittenWithoutStorage(written.page())), written.page());
            } else if (event instanceof HardwareEvent.TagsWrittenWithoutStorage write) {
                checks.expect(false, write.page());
            }
        }
    }
}
