package dev.pagetwin.checker.model.bug;

import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.shared.Core;

/** The implementation's own tag storage, configured for the kernel {@code k}. */
class CorrectTagStorage extends TagStorage {
    CorrectTagStorage(Core k) {
        super(k.geometry, /* policy= */ k.tuning.claim(), k.frames);
    }
}
