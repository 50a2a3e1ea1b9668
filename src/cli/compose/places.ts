// What the override and the service agree on. Saved overrides have these values, so they must not change.
export const VOLUME = '/var/lib/vedette';
/** Every user can write to the volume, but only its owner can open this folder. */
export const DATA = `${VOLUME}/data`;
export const DASHBOARD_PORT = 9443;
