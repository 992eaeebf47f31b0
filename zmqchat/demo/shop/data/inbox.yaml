# Imported, so that they have a past. The fields are those of `Story` and `Step` in stories.py.
stories:
  - name: Emma Lindqvist
    team: repairs
    assignee: anna
    labels: [Warranty, Spare part]
    steps:
      - {minutes_ago: 8, text: "Hi! A pole of my Ridge 2 has snapped, and we go camping in three days.", file: pole.jpg}
      - {minutes_ago: 7, agent: anna, text: "Oh no! Let me check our stock."}
      - {minutes_ago: 5, agent: ben, kind: note, text: "Six of these poles are on shelf C4."}
      - {minutes_ago: 1, agent: anna, text: "A new pole leaves with the next courier, free of charge."}
      - {minutes_ago: 0, text: "Great! Can you send it to my office?"}
  - name: Oliver Brandt
    team: advice
    steps:
      - {minutes_ago: 1, text: "Is the Scout 38 cabin size?"}
  - name: Grace Holloway
    assignee: anna
    labels: [Return]
    steps:
      - {minutes_ago: 40, text: "The rain jacket is too big. Can I swap it?"}
      - {minutes_ago: 39, agent: anna, text: "Of course. Which size would you like?"}
  - name: Lucas Ferreira
    team: advice
    assignee: ben
    steps:
      - {minutes_ago: 22, text: "Can I use crampons with the Fell boots?"}
      - {minutes_ago: 21, agent: ben, text: "Flexible ones, yes. Where are you going?"}
  - name: Amira Haddad
    assignee: priya
    labels: [Delivery]
    steps:
      - {minutes_ago: 18, text: "My parcel hasn't moved for three days."}
      - {minutes_ago: 17, agent: priya, text: "I'm asking the courier now."}
      - {minutes_ago: 12, agent: priya, kind: note, text: "The depot will call back. If it is lost, we send a new one."}
  - name: Ruth Calder
    subject: Six tents for our scout group
    assignee: anna
    steps:
      - minutes_ago: 1560
        text: "Hello,\n\nWe need six Ridge 2 tents for next month. Is there a discount for groups?\n\nRuth"
      - {minutes_ago: 1510, agent: anna, text: "Hello Ruth, groups get 15% off. Shall I reserve six for you?"}
  - name: Daniel Mensah
    subject: Charged twice
    labels: [Payment]
    steps:
      - minutes_ago: 350
        text: "Hello,\n\nMy bank shows two payments of £139 for one jacket. Could you check?\n\nDaniel"
      - {minutes_ago: 320, agent: tom, kind: note, text: "One of them is only a reservation. His bank will release it."}
  - name: Noah Petersen
    subject: Boots one size up
    labels: [Return]
    steps:
      - minutes_ago: 170
        text: "Hi,\n\nThe boots pinch at the toes. Can I swap them for another size?\n\nThanks,\nNoah"
  - name: Henrik Dahl
    subject: A tear in my sleeping bag
    team: repairs
    labels: [Warranty]
    steps:
      - minutes_ago: 105
        text: "Hello,\n\nMy Drift has a small tear near the zip, and is losing down. Can you repair it?\n\nHenrik"

# Posted to the API channel.
messenger:
  - {name: Marta Kowalska, handle: "@marta.k", text: "Is order A-20540 ready to collect?"}
  - {name: Ravi Menon, handle: "@ravi.hikes", text: "Which tent would you take to Iceland?"}

# Posted as raw mail. The replies continue stories above, and the newsletter is set aside.
mails:
  - headers:
      Authentication-Results: &passed mx.alder.example; dmarc=pass header.from=post.example
      From: Ruth Calder <ruth.calder@post.example>
      Cc: sam.ellis@post.example
      Subject: "Re: Six tents for our scout group"
    text: |
      Hello Anna,

      Yes, please. I have attached the rest of our kit list.
      Can we pay by invoice? Sam, our treasurer, is in copy.

      Ruth

      Alder Outdoor <hello@alder.example> wrote:
      > Hello Ruth, groups get 15% off. Shall I reserve six for you?
    file: kit-list.txt
  - headers:
      Authentication-Results: *passed
      From: Daniel Mensah <daniel.mensah@post.example>
      Subject: "Re: Charged twice"
    text: "One of the two is marked as pending, if that helps.\n\nDaniel"
  - headers:
      Authentication-Results: *passed
      From: Chloe Barnes <chloe.barnes@post.example>
      Subject: VAT receipt for A-20526
    text: "Hello,\n\nCould you send me a VAT receipt for the two packs?\n\nKind regards,\nChloe"
  - headers:
      From: Outdoor Trade Weekly <news@trade-weekly.example>
      Subject: Ten trends for next season
      List-Id: <news.trade-weekly.example>
      List-Unsubscribe: <mailto:leave@trade-weekly.example>
      Precedence: bulk
    text: "Lighter tents, brighter jackets, and eight more trends in this week's issue."
