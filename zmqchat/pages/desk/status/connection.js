/**
 * Whether the desk is shown as connected. Otherwise the header says so and presence is outdated.
 * A first attempt to connect is no loss.
 */

export const connectionStatus = { isOnline: false, isLost: false };
