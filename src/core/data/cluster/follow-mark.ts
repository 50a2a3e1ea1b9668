/**
 * A page that follows a batch adds a name with this prefix to the metrics of its subscription. The name selects nothing. It passes through
 * dashboards and brokers of any release, and tells this subscription from all others that get the same row.
 */
export const FOLLOW_MARK = 'vedette.follow.';
