# The manual as a website; scripts/docs builds or serves it. Paths of pages are relative to the
# repository, as on GitHub: see scripts/site_hooks.py.
site_name: zmqchat
site_description: The manual of zmqchat, a self-hosted support desk for live chat, e-mail and messengers
site_dir: build/site
use_directory_urls: false
hooks: [scripts/site_hooks.py]
watch: [README.md, ARCHITECTURE.md, CHANGELOG.md, CONTRIBUTING.md, SECURITY.md]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # the site loads nothing from other hosts
  logo: zmqchat/pages/icon.svg
  favicon: zmqchat/pages/icon.svg
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: white, accent: deep purple}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: black, accent: deep purple}
extra_css: [docs/site.css]

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}

nav:
  - Overview: README.md
  - Contents: docs/README.md
  - Agents:
      - docs/agents/desk.md
      - docs/agents/e-mail.md
      - docs/agents/messengers.md
      - docs/agents/customers.md
      - docs/agents/push.md
      - docs/agents/second-factor.md
      - docs/agents/assistant.md
  - Owners:
      - docs/owners/questions.md
      - docs/owners/first-start.md
      - docs/owners/website.md
      - docs/owners/settings.md
      - docs/owners/teams.md
      - docs/owners/replies.md
      - docs/owners/suggestions.md
      - docs/owners/assist.md
      - docs/owners/help-centre.md
      - docs/owners/articles-in-chat.md
      - docs/owners/queue.md
      - docs/owners/closing.md
      - docs/owners/masking.md
      - docs/owners/languages.md
      - docs/owners/mailboxes.md
      - docs/owners/mail.md
      - docs/owners/mail-rules.md
      - docs/owners/microsoft.md
      - docs/owners/messengers.md
      - docs/owners/telegram.md
      - docs/owners/whatsapp.md
      - docs/owners/wechat.md
      - docs/owners/alerts.md
      - docs/owners/group-chats.md
      - docs/owners/statistics.md
      - docs/owners/export.md
      - docs/owners/import.md
      - docs/owners/import-services.md
      - docs/owners/import-mbox.md
      - Single sign-on:
          - docs/owners/sso.md
          - authentik: docs/owners/sso/authentik.md
          - "LemonLDAP::NG": docs/owners/sso/lemonldap-ng.md
          - Google Workspace: docs/owners/sso/google-workspace.md
          - Keycloak: docs/owners/sso/keycloak.md
          - Microsoft Entra ID: docs/owners/sso/entra-id.md
          - Okta: docs/owners/sso/okta.md
  - Developers:
      - docs/developers/questions.md
      - docs/developers/embed.md
      - docs/developers/wordpress.md
      - docs/developers/websocket.md
      - docs/developers/javascript.md
      - docs/developers/agent-client.md
      - docs/developers/rest-api.md
      - docs/developers/examples.md
      - docs/developers/tokens.md
      - docs/developers/webhooks.md
      - docs/developers/orders.md
      - docs/developers/client.md
      - docs/developers/formatted-text.md
      - docs/developers/buttons.md
      - docs/developers/raw-mail.md
      - docs/developers/api-channel.md
      - docs/developers/atp-tutorial.md
      - docs/developers/archive-format.md
  - Operators:
      - docs/operators/questions.md
      - docs/operators/deploy.md
      - docs/operators/containers.md
      - docs/operators/kubernetes.md
      - docs/operators/manual-install.md
      - docs/operators/two-nodes.md
      - docs/operators/forwarder.md
      - docs/operators/two-machines.md
      - docs/operators/mesh.md
      - docs/operators/several-machines.md
      - docs/operators/three-machines.md
      - docs/operators/joining.md
      - docs/operators/https.md
      - docs/operators/load-balancer.md
      - docs/operators/internal-requests.md
      - docs/operators/databases.md
      - docs/operators/replicas.md
      - docs/operators/operating.md
      - docs/operators/commands.md
      - docs/operators/model.md
      - docs/operators/monitoring.md
      - docs/operators/troubleshooting.md
      - docs/operators/backup.md
      - docs/operators/object-store.md
      - docs/operators/restore-problems.md
      - docs/operators/upgrading.md
      - docs/operators/secrets.md
      - docs/operators/security.md
      - docs/operators/privacy.md
      - docs/operators/performance.md
  - Contributors:
      - ARCHITECTURE.md
      - CONTRIBUTING.md
      - docs/contributing/code-map.md
      - docs/contributing/features.md
      - docs/contributing/recipes.md
      - docs/contributing/pages.md
      - docs/contributing/testing.md
      - docs/contributing/tools.md
      - docs/contributing/design.md
      - docs/contributing/glossary.md
      - docs/contributing/releasing.md
  - Reference:
      - docs/reference/configuration.md
      - docs/reference/variables.md
      - docs/reference/limits.md
      - docs/reference/jobs.md
      - docs/reference/rest.md
      - docs/reference/protocol.md
      - docs/reference/inbox-rules.md
      - docs/reference/team-rules.md
      - docs/reference/settings-rules.md
      - docs/reference/mail-rules.md
      - docs/reference/outgoing-mail.md
      - docs/reference/messengers.md
      - docs/reference/imports.md
      - docs/reference/statistics.md
      - docs/reference/server-rules.md
      - docs/reference/kubernetes.md
      - docs/reference/backup-rules.md
      - docs/reference/privacy-rules.md
      - docs/reference/metrics.md
      - docs/reference/widget.md
      - docs/reference/javascript.md
      - docs/reference/archive.md
  - Project:
      - docs/untested.md
      - CHANGELOG.md
      - Report a vulnerability: SECURITY.md
