/** Whether the desk is shown as connected. Otherwise the header says so and presence is outdated. */

export const connectionStatus = { isOnline: false };
