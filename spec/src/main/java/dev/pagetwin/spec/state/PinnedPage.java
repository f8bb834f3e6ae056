package dev.pagetwin.spec.state;

import org.apiguardian.api.API;

/**
 * A page that an address space has pinned for a device ({@code pin_user_pages}). The pin holds a reference.
 *
 * @param page the frame
 * @param write whether the device may write
 * @param placed whether the address has been neither unmapped nor moved since the pin
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record PinnedPage(Pfn page, boolean write, boolean placed) {
    /** The pin, when the program has unmapped or moved the page. */
    public PinnedPage displaced() {
        return new PinnedPage(page, write, /* placed= */ false);
    }
}
