"""WeChat Kefu, the customer service of WeCom."""
