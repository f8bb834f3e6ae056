/**
 * Dynamic tag storage: memory that holds the tags of other memory, and the blocks that a page range needs. Blocks and
 * their users are computed page by page, as sets.
 *
 * <p>The tag storage rules are checked by:
 *
 * <ul>
 * <li>Region geometry: {@link dev.pagetwin.spec.tagstorage.Region}, which allows any start address.
 * <li>Storage before access: {@code AccessibleTagsHaveStorage}, {@code PteWithoutStorageIsProtNone},
 *     {@code ExposedTagsAreValid}, {@code TagsAreWrittenInStorage}, {@code TagStorageCoversFolio}.
 * <li>Separation of tags and data: {@code StorageIsNotTagged}, {@code TagBlockHoldsTagsOrData},
 *     {@code CachesAreCleanAtChangeOfUse} and the rejection {@code not-taggable}.
 * <li>Block reference counts: {@code TagBlockCountMatchesUsers}, {@link dev.pagetwin.spec.tagstorage.Blocks}.
 * <li>Locking: {@code TagReservationsAreSerialised}, {@code NoSleepUnderSpinlock}.
 * <li>Content: {@code ProgramReadsItsData}, {@code NoLostData}, {@code ProgramReadsItsTags}, {@code NoLostTags}.
 * <li>Leaks: {@code NoLeakedTagStorage}, {@code FreePageHasNoState}.
 * <li>Error paths: the state comparison after {@code storage.fail} and {@code storage.evacuate}.
 * </ul>
 */
package dev.pagetwin.spec.tagstorage;
