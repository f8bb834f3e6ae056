package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The end of a migration, when each migration entry becomes a present PTE again ({@code remove_migration_pte}). */
public final class MigrationEntries {
    private MigrationEntries() {}

    public static @Nullable Rejection canRemapPte(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        boolean isPmdMigrationEntry = m.mm(mm).pmdMapped(va) && m.mm(mm).migration(va) != null;
        return isPmdMigrationEntry ? Rejection.PMD_MAPPED : canRemapPteOrPmd(m, mm, va);
    }

    public static @Nullable Rejection canRemapPteOrPmd(Machine m, MmId mm, Va va) {
        Pte.Migration entry = m.mm(mm).migration(va);
        if (entry == null) {
            return Rejection.NOT_MIGRATING;
        }
        if (!m.mm(mm).vmas().has(va)) {
            return Rejection.NOT_MAPPED;
        }
        if (m.folio(entry.page()).copyUncommitted()) {
            return Rejection.NOT_MOVED;
        }
        return Mapping.waitsForTags(m, pteAfterMigration(m, mm, va, entry));
    }

    /**
     * The PTE that a migration entry becomes. It maps the new page if the migration has succeeded, else the old one.
     */
    public static Pte.Present pteAfterMigration(Machine m, MmId mm, Va va, Pte.Migration entry) {
        return pteAfterMigration(m.mm(mm).vmas().at(va), m.migrationTarget(entry.page()), entry);
    }

    /**
     * The PTE that replaces a migration entry. In a shared VMA it has the VMA's permissions. In a private VMA it is
     * writable only if the PTE before the migration was writable too.
     */
    public static Pte.Present pteAfterMigration(Vma vma, Pfn page, Pte.Migration entry) {
        return new Pte.Present(page, vma.pteProt(entry.writable() ? Prot.RW : Prot.RO), vma.mte(), entry.dirty());
    }
}
