package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.contpte.HookedPageTables;
import dev.pagetwin.impl.arch.tagstorage.HookedTagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.function.Consumer;

/**
 * Builds the {@link Paths} whose components call a design's {@link PageTableHooks} and {@link TagStorageHooks}. The
 * hooks that save tags across swap go to the kernel's constructor instead.
 */
public final class HookWiring {
    private HookWiring() {}

    /**
     * @param designClass shows whether the design overrides an optional hook, since {@code design} may be a proxy
     * @param services gets the design's {@link PageTableEnv} and {@link TagStorageEnv} at boot, if it has them
     */
    public static Paths addTo(Paths base, DesignHooks design, Class<?> designClass, Consumer<Object> services) {
        Paths paths = base;
        if (design instanceof PageTableHooks hooks) {
            paths = paths.with(PageTables.class, kernel -> {
                PlainPtes plainPtes = new PlainPtes();
                boolean hasContpte = kernel.geometry.cont() > 1;
                HookedPageTables tables = new HookedPageTables(
                        kernel.geometry, kernel.frames, kernel.arch, hasContpte ? hooks : plainPtes);
                // Set the CPU model first, since the design's attach method may ask for the CPU's features.
                tables.setCpu(kernel.tuning.cpu());
                PageTableEnv env = tables.newEnv();
                services.accept(env);
                plainPtes.attach(env);
                hooks.attach(env);
                return tables;
            });
        }
        if (design instanceof TagStorageHooks hooks) {
            paths = paths.with(TagStorage.class, kernel -> {
                HookedTagStorage storage =
                        new HookedTagStorage(kernel.geometry, kernel.tuning.claim(), kernel.frames, hooks, designClass);
                TagStorageEnv env = storage.newEnv();
                services.accept(env);
                hooks.attach(env);
                return storage;
            });
        }
        return paths;
    }

    /** On a machine without contpte, the kernel calls these instead of the design's page table hooks. */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach sets env before any other call
    private static final class PlainPtes implements PageTableHooks {
        private PageTableEnv env;

        @Override
        public void attach(PageTableEnv env) {
            this.env = env;
        }

        @Override
        public long get(int mm, int va) {
            return env.read(mm, va);
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, pte);
        }

        @Override
        public long getAndClear(int mm, int va) {
            return env.exchange(mm, va, PteCodec.NONE);
        }
    }
}
