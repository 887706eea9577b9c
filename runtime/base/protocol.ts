/**
 * The one number by which members, commands and fleets tell what the other side understands. Versions are for
 * people, and a recipe chooses its own. A release that changes what members say or store takes the next
 * number, and works beside the number before its own.
 *
 * | Protocol | Release | What is new |
 * | --- | --- | --- |
 * | 1 | 0.5.0 | |
 * | 2 | 0.6.0 | members report this number; migrations; blank machines update before they join |
 */
export const protocol = 2;

/** A member with a lower number gets no data and no pods until it is updated. */
export const oldestProtocol = protocol - 1;
