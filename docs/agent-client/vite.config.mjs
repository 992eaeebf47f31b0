const node = "http://127.0.0.1:8001";

export default {
  server: {
    port: 5173,
    strictPort: true, // allowed_origins names the port
    proxy: { "/api": node, "/chatMsg": node },
  },
};
