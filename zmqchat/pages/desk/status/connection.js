/** Whether the desk is connected. While it is not, the header says so and presence is outdated. */

export const connectionStatus = { isOnline: false };
