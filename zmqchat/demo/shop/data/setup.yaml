# Cards of /api/settings. The shop never closes, so that the demo works alike at any hour.
settings:
  site/alder:
    look.name: Alder Outdoor
    look.colour: "#1f5f4a"
    look.greeting: {en: "Hello! Ask us about gear, sizes or your order."}
    questions: {en: "Where is my order?\nWhich size do I need?\nHow do I return something?"}
  support/-:
    show_agents: true
    hours.time_zone: Europe/London
    hours.weekdays: 0:00-24:00
    hours.sat: 0:00-24:00
    hours.sun: 0:00-24:00
  team/orders: {name: Orders, pages: [/account, /checkout]}
  team/advice: {name: Gear advice, pages: [/tents, /boots, /packs]}
  team/repairs: {name: Repairs, pages: [/repairs]}
  routing/-: {default_team: orders}
  desk/-: {targets.chat_s: 900}
  alerts/-: {team.email: team@alder.example}
  mailbox/hello:
    address: hello@alder.example
    provider: forwarding
    site: alder
    signature: "{agent}, Alder Outdoor"
    smtp_security: none
    trusted_server: mx.alder.example

owner: Maggie Alder  # the name of the built-in admin account

agents:
  anna: {name: Anna Reid, teams: [orders, advice, repairs]}
  ben: {name: Ben Okafor, teams: [advice, repairs]}
  priya: {name: Priya Nair, teams: [orders, advice]}
  tom: {name: Tom Walsh, teams: [orders]}
